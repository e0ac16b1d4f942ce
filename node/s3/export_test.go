package s3

import "strings"

// ListTargets returns the method and the path with its query of a request for each operation on an object and its bucket.
func ListTargets(bucket, key string) (targets [][2]string) {
	paths := map[resourceLevel]string{atService: "/", atBucket: "/" + bucket, atObject: "/" + bucket + "/" + key}
	for _, r := range listRoutes() {
		targets = append(targets, [2]string{r.method, paths[r.level] + "?" + strings.ReplaceAll(r.queries, " ", "&")})
	}
	return targets
}
