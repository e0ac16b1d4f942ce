package s3

import (
	"context"
	"strings"
	"time"
)

// ApplyLifecycles does what a gateway does every hour, at a given time.
func (g *Gateway) ApplyLifecycles(ctx context.Context, now time.Time) error {
	clock, err := g.readClock(ctx, now)
	if err != nil {
		return err
	}
	clock.now = now
	return g.applyLifecycles(ctx, clock)
}

// ApplyLifecyclesByClock is like ApplyLifecycles, but only the gateway's clock shows that time.
func (g *Gateway) ApplyLifecyclesByClock(ctx context.Context, now time.Time) error {
	clock, err := g.readClock(ctx, now)
	if err != nil {
		return err
	}
	return g.applyLifecycles(ctx, clock)
}

// ListTargets returns the method and the path with its query of a request for each operation on an object and its bucket.
func ListTargets(bucket, key string) (targets [][2]string) {
	paths := map[resourceLevel]string{atService: "/", atBucket: "/" + bucket, atObject: "/" + bucket + "/" + key}
	for _, r := range listRoutes() {
		targets = append(targets, [2]string{r.method, paths[r.level] + "?" + strings.ReplaceAll(r.queries, " ", "&")})
	}
	return targets
}
