package s3

import (
	"encoding/xml"
	"net/http"

	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/s3/s3error"
)

// The settings of a bucket are in its anchor, as the XML that clients get. So every gateway has them.

const settingPrefix = "s3-"

// bucketSetting is a document that clients put, get and delete as a whole.
type bucketSetting struct {
	query         string
	headers       string // that PUT understands
	putStatus     int
	code, message string // of the error that says that a bucket does not have it
	newDocument   func() settingDocument
}

// settingDocument is the XML of a setting.
type settingDocument interface {
	// prepare returns an error unless the gateway can do all that the document asks of a bucket. It fills in what clients may
	// leave out.
	prepare(b *bucket.Bucket) error
}

func bucketSettings() []bucketSetting {
	return []bucketSetting{
		{
			query: corsSetting, putStatus: http.StatusOK, code: "NoSuchCORSConfiguration", message: "The CORS configuration does not exist",
			newDocument: func() settingDocument { return &corsConfiguration{} },
		},
		{
			query: taggingSetting, putStatus: http.StatusNoContent, code: "NoSuchTagSet", message: "The TagSet does not exist.",
			newDocument: func() settingDocument { return &tagging{} },
		},
		{
			query: lifecycleSetting, putStatus: http.StatusOK, code: "NoSuchLifecycleConfiguration", message: "The lifecycle configuration does not exist",
			headers: "x-amz-transition-default-minimum-object-size", newDocument: func() settingDocument { return &lifecycleConfiguration{} },
		},
		{
			query: "encryption", putStatus: http.StatusOK, code: "ServerSideEncryptionConfigurationNotFoundError",
			message: "The server side encryption configuration was not found", newDocument: func() settingDocument { return &encryptionConfiguration{} },
		},
	}
}

// otherElements are the elements of a document that the gateway does not know.
type otherElements []struct{ XMLName xml.Name }

// refuseOthers returns an error if there are elements that the gateway does not know.
func refuseOthers(lists ...otherElements) error {
	for _, others := range lists {
		if len(others) > 0 {
			return s3error.NotImplemented("This gateway does not know the element %.100q in such a document.", others[0].XMLName.Local)
		}
	}
	return nil
}

// namespaced gives a document S3's namespace, whether the client has sent it or not.
type namespaced struct {
	Namespace namespaceAttribute `xml:"xmlns,attr"`
}

type namespaceAttribute string

// MarshalText implements [encoding.TextMarshaler].
func (namespaceAttribute) MarshalText() ([]byte, error) {
	return []byte("http://s3.amazonaws.com/doc/2006-03-01/"), nil
}

// readSetting reads a setting of a bucket into a document. It returns false if the bucket has none that it understands.
func readSetting(b *bucket.Bucket, query string, document settingDocument) bool {
	text := b.Setting(settingPrefix + query)
	return text != "" && xml.Unmarshal([]byte(text), document) == nil
}

func (s bucketSetting) get(q *request) error {
	b, err := q.openBucket()
	if err != nil {
		return err
	}
	text := b.Setting(settingPrefix + s.query)
	if text == "" {
		return newError(http.StatusNotFound, s.code, "%s", s.message).With("BucketName", q.bucket)
	}
	q.writeXML(http.StatusOK, []byte(text))
	return nil
}

func (s bucketSetting) put(q *request) error {
	if q.isChunked() {
		return s3error.ErrHashUsage
	}
	document := s.newDocument()
	if err := q.readXML(document); err != nil {
		return err
	}
	b, err := q.openBucket()
	if err != nil {
		return err
	}
	if err := q.storeSetting(b, s.query, document); err != nil {
		return err
	}
	q.w.WriteHeader(s.putStatus)
	return nil
}

func (q *request) storeSetting(b *bucket.Bucket, query string, document settingDocument) error {
	if err := document.prepare(b); err != nil {
		return err
	}
	text, err := xml.Marshal(document)
	if err != nil {
		return err
	}
	if len(text) > bucket.MaxSetting {
		return s3error.ErrMessageTooLong
	}
	return b.ChangeSetting(q.Context(), settingPrefix+query, func(string) string { return string(text) })
}

func (s bucketSetting) remove(q *request) error {
	b, err := q.openBucket()
	if err != nil {
		return err
	}
	if err := b.ChangeSetting(q.Context(), settingPrefix+s.query, func(string) string { return "" }); err != nil {
		return err
	}
	q.w.WriteHeader(http.StatusNoContent)
	return nil
}
