package s3

import (
	"encoding/xml"
	"math"
	"strconv"
	"time"

	"github.com/floe-storage/floe/node/s3/checksum"
	"github.com/floe-storage/floe/node/s3/s3error"
)

const standardClass = "STANDARD"

// formatTime formats a time as in S3's XML.
func formatTime(t time.Time) string { return t.UTC().Format("2006-01-02T15:04:05.000Z") }

// owner is an account.
type owner struct {
	ID          string
	DisplayName string
}

type commonPrefix struct{ Prefix string }

type listResult struct {
	XMLName               xml.Name `xml:"http://s3.amazonaws.com/doc/2006-03-01/ ListBucketResult"`
	Name                  string
	Prefix                string
	Delimiter             string `xml:",omitempty"`
	MaxKeys               int
	EncodingType          string `xml:",omitempty"`
	IsTruncated           bool
	Marker                *string `xml:",omitempty"` // of version 1
	NextMarker            string  `xml:",omitempty"`
	KeyCount              *int    `xml:",omitempty"` // of version 2
	StartAfter            string  `xml:",omitempty"`
	ContinuationToken     *string `xml:",omitempty"`
	NextContinuationToken string  `xml:",omitempty"`
	Contents              []listedObject
	CommonPrefixes        []commonPrefix
}

type listedObject struct {
	Key               string
	LastModified      string
	ETag              string
	ChecksumAlgorithm string `xml:",omitempty"`
	ChecksumType      string `xml:",omitempty"`
	Size              int64
	StorageClass      string
	Owner             *owner `xml:",omitempty"`
}

type versionsResult struct {
	XMLName             xml.Name `xml:"http://s3.amazonaws.com/doc/2006-03-01/ ListVersionsResult"`
	Name                string
	Prefix              string
	Delimiter           string `xml:",omitempty"`
	MaxKeys             int
	EncodingType        string `xml:",omitempty"`
	IsTruncated         bool
	KeyMarker           string
	VersionIDMarker     string `xml:"VersionIdMarker"`
	NextKeyMarker       string `xml:",omitempty"`
	NextVersionIDMarker string `xml:"NextVersionIdMarker,omitempty"`
	Versions            []listedVersion
	CommonPrefixes      []commonPrefix
}

// listedVersion is a version or a delete marker.
type listedVersion struct {
	XMLName           xml.Name
	Key               string
	VersionID         string `xml:"VersionId"`
	IsLatest          bool
	LastModified      string
	ETag              string `xml:",omitempty"`
	ChecksumAlgorithm string `xml:",omitempty"`
	ChecksumType      string `xml:",omitempty"`
	Size              *int64
	StorageClass      string `xml:",omitempty"`
	Owner             *owner
}

type bucketsResult struct {
	XMLName           xml.Name `xml:"http://s3.amazonaws.com/doc/2006-03-01/ ListAllMyBucketsResult"`
	Owner             owner
	Buckets           []listedBucket `xml:"Buckets>Bucket"`
	ContinuationToken string         `xml:",omitempty"`
	Prefix            string         `xml:",omitempty"`
}

type listedBucket struct {
	Name         string
	CreationDate string
}

type createBucketRequest struct {
	LocationConstraint string
	Tags               []objectTag   `xml:"Tags>Tag"`
	Others             otherElements `xml:",any"`
}

type deleteRequest struct {
	Quiet   bool
	Objects []deletedObject `xml:"Object"`
	Others  otherElements   `xml:",any"`
}

// deletedObject is an object to delete, with its conditions.
type deletedObject struct {
	Key              string
	VersionID        string `xml:"VersionId"`
	ETag             string
	LastModifiedTime string
	Size             string
	Others           otherElements `xml:",any"`
}

// parseConditions reads the size and the time among the conditions. A size of -1 stands for none.
func (o deletedObject) parseConditions() (size int64, at time.Time, err error) {
	size = -1
	if o.Size != "" {
		n, err := strconv.ParseUint(o.Size, 10, 63)
		if err != nil || n > math.MaxInt64 {
			return 0, at, s3error.InvalidArgument("x-amz-if-match-size", o.Size, "Invalid size")
		}
		size = int64(n)
	}
	if o.LastModifiedTime == "" {
		return size, at, nil
	}
	for _, layout := range []string{time.RFC3339Nano, time.RFC1123, time.RFC1123Z} {
		if at, err = time.Parse(layout, o.LastModifiedTime); err == nil {
			return size, at, nil
		}
	}
	return 0, at, s3error.InvalidArgument("x-amz-if-match-last-modified-time", o.LastModifiedTime, "Invalid date")
}

type deletedKey struct {
	Key          string
	VersionID    string `xml:"VersionId,omitempty"`
	DeleteMarker *bool  `xml:",omitempty"`
	MarkerID     string `xml:"DeleteMarkerVersionId,omitempty"`
}

type deleteError struct {
	Key           string
	VersionID     string `xml:"VersionId,omitempty"`
	Code, Message string
}

type deleteResult struct {
	XMLName xml.Name      `xml:"http://s3.amazonaws.com/doc/2006-03-01/ DeleteResult"`
	Deleted []deletedKey  `xml:"Deleted"`
	Errors  []deleteError `xml:"Error"`
}

// checksumFields is a checksum as elements of XML.
type checksumFields struct {
	ChecksumCRC32     string `xml:",omitempty"`
	ChecksumCRC32C    string `xml:",omitempty"`
	ChecksumCRC64NVME string `xml:",omitempty"`
	ChecksumSHA1      string `xml:",omitempty"`
	ChecksumSHA256    string `xml:",omitempty"`
	ChecksumSHA512    string `xml:",omitempty"`
	ChecksumMD5       string `xml:",omitempty"`
	ChecksumXXHASH64  string `xml:",omitempty"`
	ChecksumXXHASH3   string `xml:",omitempty"`
	ChecksumXXHASH128 string `xml:",omitempty"`
	ChecksumType      string `xml:",omitempty"`
}

func (f *checksumFields) elementOf(a checksum.Algorithm) *string {
	return map[checksum.Algorithm]*string{
		checksum.CRC32: &f.ChecksumCRC32, checksum.CRC32C: &f.ChecksumCRC32C, checksum.CRC64NVME: &f.ChecksumCRC64NVME,
		checksum.SHA1: &f.ChecksumSHA1, checksum.SHA256: &f.ChecksumSHA256, checksum.SHA512: &f.ChecksumSHA512, checksum.MD5: &f.ChecksumMD5,
		checksum.XXHash64: &f.ChecksumXXHASH64, checksum.XXHash3: &f.ChecksumXXHASH3, checksum.XXHash128: &f.ChecksumXXHASH128,
	}[a]
}

// toFields returns a checksum as elements; none if the checksum has no value.
func (c objectChecksum) toFields() (f checksumFields) {
	if c.value != "" {
		*f.elementOf(c.algorithm), f.ChecksumType = c.value, c.kind
	}
	return f
}

// listChecksums returns the checksums that the elements hold.
func (f *checksumFields) listChecksums() (found []objectChecksum) {
	for _, a := range checksum.All() {
		if value := *f.elementOf(a); value != "" {
			found = append(found, objectChecksum{a, value, f.ChecksumType})
		}
	}
	return found
}

type objectAttributes struct {
	XMLName      xml.Name        `xml:"http://s3.amazonaws.com/doc/2006-03-01/ GetObjectAttributesResponse"`
	ETag         string          `xml:",omitempty"`
	Checksum     *checksumFields `xml:",omitempty"`
	ObjectParts  *attributeParts `xml:",omitempty"`
	StorageClass string          `xml:",omitempty"`
	ObjectSize   *int64          `xml:",omitempty"`
}

type attributeParts struct {
	PartsCount           int
	PartNumberMarker     int
	NextPartNumberMarker int
	MaxParts             int
	IsTruncated          bool
	Parts                []attributePart `xml:"Part"`
}

type attributePart struct {
	PartNumber int
	Size       int64
	checksumFields
}

type copyObjectResult struct {
	XMLName      xml.Name `xml:"http://s3.amazonaws.com/doc/2006-03-01/ CopyObjectResult"`
	ETag         string
	LastModified string
	checksumFields
}

type copyPartResult struct {
	XMLName      xml.Name `xml:"http://s3.amazonaws.com/doc/2006-03-01/ CopyPartResult"`
	ETag         string
	LastModified string
	checksumFields
}

type createUploadResult struct {
	XMLName  xml.Name `xml:"http://s3.amazonaws.com/doc/2006-03-01/ InitiateMultipartUploadResult"`
	Bucket   string
	Key      string
	UploadID string `xml:"UploadId"`
}

type completeUploadRequest struct {
	Parts []completedPart `xml:"Part"`
}

type completedPart struct {
	PartNumber *int
	ETag       *string
	checksumFields
}

type completeUploadResult struct {
	XMLName  xml.Name `xml:"http://s3.amazonaws.com/doc/2006-03-01/ CompleteMultipartUploadResult"`
	Location string
	Bucket   string
	Key      string
	ETag     string
	checksumFields
}

type postResponse struct {
	XMLName  xml.Name `xml:"http://s3.amazonaws.com/doc/2006-03-01/ PostResponse"`
	Location string
	Bucket   string
	Key      string
	ETag     string
}

type uploadsResult struct {
	XMLName            xml.Name `xml:"http://s3.amazonaws.com/doc/2006-03-01/ ListMultipartUploadsResult"`
	Bucket             string
	KeyMarker          string
	UploadIDMarker     string `xml:"UploadIdMarker"`
	NextKeyMarker      string `xml:",omitempty"`
	NextUploadIDMarker string `xml:"NextUploadIdMarker,omitempty"`
	Delimiter          string `xml:",omitempty"`
	Prefix             string
	EncodingType       string `xml:",omitempty"`
	MaxUploads         int
	IsTruncated        bool
	Uploads            []listedUpload `xml:"Upload"`
	CommonPrefixes     []commonPrefix
}

type listedUpload struct {
	Key               string
	UploadID          string `xml:"UploadId"`
	Initiator         owner
	Owner             owner
	StorageClass      string
	Initiated         string
	ChecksumAlgorithm string `xml:",omitempty"`
	ChecksumType      string `xml:",omitempty"`
}

type partsResult struct {
	XMLName              xml.Name `xml:"http://s3.amazonaws.com/doc/2006-03-01/ ListPartsResult"`
	Bucket               string
	Key                  string
	UploadID             string `xml:"UploadId"`
	Initiator            owner
	Owner                owner
	StorageClass         string
	PartNumberMarker     int
	NextPartNumberMarker int
	MaxParts             int
	IsTruncated          bool
	ChecksumAlgorithm    string       `xml:",omitempty"`
	ChecksumType         string       `xml:",omitempty"`
	Parts                []listedPart `xml:"Part"`
}

type listedPart struct {
	PartNumber   int
	LastModified string
	ETag         string
	Size         int64
	checksumFields
}
