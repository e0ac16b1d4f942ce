package s3

import (
	"net/http"

	"github.com/floe-storage/floe/node/s3/s3error"
)

// namespace is the one of S3's XML.
const namespace = `xmlns="http://s3.amazonaws.com/doc/2006-03-01/"`

// missingFeature is a feature of S3 that is not there. Clients ask for its state, and expect the same answer as from a
// bucket of S3 that does not use it.
type missingFeature struct {
	query string
	// state is the XML of a bucket without the feature; "": an error with code and message says so.
	state         string
	code, message string
}

func missingBucketFeatures() []missingFeature {
	return []missingFeature{
		{query: "accelerate", state: "<AccelerateConfiguration " + namespace + "/>"},
		{query: "logging", state: "<BucketLoggingStatus " + namespace + "/>"},
		{query: "notification", state: "<NotificationConfiguration " + namespace + "/>"},
		{query: "requestPayment", state: "<RequestPaymentConfiguration " + namespace + "><Payer>BucketOwner</Payer></RequestPaymentConfiguration>"},
		{query: "ownershipControls", state: "<OwnershipControls " + namespace + "><Rule><ObjectOwnership>BucketOwnerEnforced</ObjectOwnership></Rule></OwnershipControls>"},
		{query: "policy", code: "NoSuchBucketPolicy", message: "The bucket policy does not exist."},
		{query: "policyStatus", code: "NoSuchBucketPolicy", message: "The bucket policy does not exist."},
		{query: "website", code: "NoSuchWebsiteConfiguration", message: "The specified bucket does not have a website configuration"},
		{query: "replication", code: "ReplicationConfigurationNotFoundError", message: "The replication configuration was not found"},
		{query: "object-lock", code: "ObjectLockConfigurationNotFoundError", message: "Object Lock configuration does not exist for this bucket."},
		{query: "publicAccessBlock", code: "NoSuchPublicAccessBlockConfiguration", message: "The public access block configuration was not found"},
		{query: "analytics"},
		{query: "intelligent-tiering"},
		{query: "inventory"},
		{query: "metrics"},
		{query: "metadataTable"},
	}
}

// missingFeatures returns routes for all features that are not there.
func missingFeatures() []route {
	var routes []route
	for _, f := range missingBucketFeatures() {
		routes = append(routes,
			route{level: atBucket, method: http.MethodGet, queries: f.query, run: f.describeUnused},
			route{level: atBucket, method: http.MethodPut, queries: f.query, run: f.refuseUse},
			route{level: atBucket, method: http.MethodDelete, queries: f.query, params: "id", run: f.refuseUse},
		)
	}
	for _, query := range []string{"retention", "legal-hold"} {
		for _, method := range []string{http.MethodGet, http.MethodPut} {
			routes = append(routes, route{level: atObject, method: method, queries: query, params: "versionId", run: (*request).refuseLock})
		}
	}
	for _, query := range []string{"restore", "select"} {
		routes = append(routes, route{level: atObject, method: http.MethodPost, queries: query, run: missingFeature{query: query}.refuseUse})
	}
	return routes
}

// describeUnused answers GET with the state of a bucket that does not use the feature.
func (f missingFeature) describeUnused(q *request) error {
	if _, err := q.openBucket(); err != nil {
		return err
	}
	switch {
	case f.state != "":
		q.writeXML(http.StatusOK, []byte(f.state))
		return nil
	case f.code != "":
		return (&s3error.Error{Code: f.code, Message: f.message, Status: http.StatusNotFound}).With("BucketName", q.bucket)
	}
	return f.refuseUse(q)
}

// refuseUse answers requests that want to use the feature. Removing what is not there succeeds.
func (f missingFeature) refuseUse(q *request) error {
	if err := q.checkDocument(); err != nil {
		return err
	}
	if _, err := q.openBucket(); err != nil {
		return err
	}
	if q.Method == http.MethodDelete {
		q.w.WriteHeader(http.StatusNoContent)
		return nil
	}
	return s3error.NotImplemented("This gateway has no %s.", f.query)
}

// refuseLock answers requests about the lock of an object.
func (q *request) refuseLock() error {
	if err := q.checkDocument(); err != nil {
		return err
	}
	_, _, err := q.findObject()
	return firstError(err, s3error.ErrNoLock)
}

// checkDocument reads a document that nobody needs, and checks its signature.
func (q *request) checkDocument() error {
	if q.isChunked() {
		return s3error.ErrHashUsage
	}
	_, err := q.readSmallBody(objectChecksum{})
	return err
}
