package s3

import "net/http"

// What several operations understand. A name that ends with a hyphen stands for all that begin so.
const (
	listParams     = "prefix delimiter encoding-type "
	readParams     = "versionId partNumber response-"
	conditions     = "if-match if-none-match "
	grantHeaders   = "x-amz-grant- "
	objectHeaders  = grantHeaders + "x-amz-tagging x-amz-website-redirect-location x-amz-object-lock- "
	sourceHeaders  = "x-amz-copy-source x-amz-copy-source-if- x-amz-source-expected-bucket-owner "
	optionalFields = "x-amz-optional-object-attributes" // asks for the state of archived objects, and there are none
)

// listRoutes returns all operations. The first one that fits counts.
func listRoutes() []route {
	routes := append(objectSubroutes(), bucketSubroutes()...)
	routes = append(routes, missingFeatures()...)
	get, head, put, del := http.MethodGet, http.MethodHead, http.MethodPut, http.MethodDelete
	return append(routes, []route{
		{level: atService, method: get, params: "max-buckets continuation-token prefix bucket-region", run: (*request).listBuckets},

		{
			level: atBucket, method: get, params: listParams + "list-type max-keys marker continuation-token fetch-owner start-after",
			headers: optionalFields, run: (*request).listObjects,
		},
		{level: atBucket, method: head, run: (*request).headBucket},
		{
			level: atBucket, method: put, headers: grantHeaders + "x-amz-bucket-object-lock-enabled x-amz-object-ownership", creates: true,
			run: (*request).createBucket,
		},
		{level: atBucket, method: del, run: (*request).deleteBucket},
		{level: atBucket, method: http.MethodPost, form: true, run: (*request).postForm},

		{level: atObject, method: get, params: readParams, run: (*request).getObject},
		{level: atObject, method: head, params: readParams, run: (*request).getObject},
		{level: atObject, method: put, headers: objectHeaders + sourceHeaders + conditions, run: (*request).putObject},
		{
			level: atObject, method: del, params: "versionId", headers: "if-match x-amz-if-match-last-modified-time x-amz-if-match-size",
			run: (*request).deleteObject,
		},
	}...)
}

// objectSubroutes returns the operations on objects that a parameter selects.
func objectSubroutes() []route {
	get, put, post, del := http.MethodGet, http.MethodPut, http.MethodPost, http.MethodDelete
	return atLevel(atObject, []route{
		{method: post, queries: "uploads", headers: objectHeaders, run: (*request).createUpload},
		{method: put, queries: "uploadId partNumber", headers: sourceHeaders + "x-amz-copy-source-range", run: (*request).putPart},
		{method: get, queries: "uploadId", params: "max-parts part-number-marker encoding-type", run: (*request).listParts},
		{method: del, queries: "uploadId", headers: "x-amz-if-match-initiated-time", run: (*request).abortUpload},
		{method: post, queries: "uploadId", headers: conditions + "x-amz-mp-object-size", run: (*request).completeUpload},

		{
			method: get, queries: "attributes", params: "versionId", headers: "x-amz-object-attributes x-amz-max-parts x-amz-part-number-marker",
			run: (*request).getAttributes,
		},
		{method: get, queries: "acl", params: "versionId", run: (*request).getACL},
		{method: put, queries: "acl", params: "versionId", headers: grantHeaders, run: (*request).putACL},
		{method: get, queries: "tagging", params: "versionId", run: (*request).getObjectTags},
		{method: put, queries: "tagging", params: "versionId", run: (*request).putObjectTags},
		{method: del, queries: "tagging", params: "versionId", run: (*request).deleteObjectTags},
	})
}

// bucketSubroutes returns the operations on buckets that a parameter selects.
func bucketSubroutes() []route {
	get, put := http.MethodGet, http.MethodPut
	routes := []route{
		{method: get, queries: "location", run: (*request).getLocation},
		{method: get, queries: "uploads", params: listParams + "max-uploads key-marker upload-id-marker", run: (*request).listUploads},
		{
			method: get, queries: "versions", params: listParams + "max-keys key-marker version-id-marker", headers: optionalFields,
			run: (*request).listVersions,
		},
		{method: http.MethodPost, queries: "delete", run: (*request).deleteObjects},
		{method: get, queries: "acl", run: (*request).getACL},
		{method: put, queries: "acl", headers: grantHeaders, run: (*request).putACL},
		{method: get, queries: "versioning", run: (*request).getVersioning},
		{method: put, queries: "versioning", run: (*request).putVersioning},
	}
	for _, s := range bucketSettings() {
		routes = append(routes,
			route{method: get, queries: s.query, run: s.get},
			route{method: put, queries: s.query, headers: s.headers, run: s.put},
			route{method: http.MethodDelete, queries: s.query, run: s.remove},
		)
	}
	return atLevel(atBucket, routes)
}

func atLevel(level resourceLevel, routes []route) []route {
	for i := range routes {
		routes[i].level = level
	}
	return routes
}
