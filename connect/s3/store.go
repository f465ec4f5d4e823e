package s3

import (
	"bytes"
	"context"
	"crypto/md5"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/minio/minio-go/v7"

	"odradek/netio/objectstore/s3client"
)

const (
	// These headers hold an object's label.
	rangeHeader, digestHeader = "X-Amz-Meta-Kafka-Range", "X-Amz-Meta-Kafka-Digest"
	writerHeader              = "X-Amz-Meta-Kafka-Connector"
)

// offsetRange is the offsets [Start, End) of a partition.
type offsetRange struct {
	TopicID string `json:"topic"`
	Start   int64  `json:"start"`
	End     int64  `json:"end"`
}

// label identifies the records of an object: the range of its batch, and its own checksum. Objects
// of version 0.3 have no checksum.
type label struct {
	offsetRange
	Digest string `json:"digest,omitempty"`
	writer string // of an existing object; see store.writer
}

func (l label) equals(other *label) bool {
	return other != nil && l.offsetRange == other.offsetRange && l.Digest == other.Digest
}

// upload is a multipart upload with one part.
type upload struct {
	Bucket   string `json:"bucket"`
	Key      string `json:"key"`
	UploadID string `json:"upload"`
	label
}

func (u upload) String() string { return "s3://" + u.Bucket + "/" + u.Key }

func (u upload) wrap(operation string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s %v: %w", operation, u, clientNames.Explain(err))
}

// store makes the requests of the upload protocol. It is safe for concurrent use.
type store struct {
	attributes
	client    *minio.Core
	transport *http.Transport
	bucket    string
	writer    string // a hash of the connector's name
	logger    *slog.Logger

	unconditional atomic.Bool
	warned        sync.Map
}

func (s *store) warnOnce(message string, attributes ...any) {
	if _, repeated := s.warned.LoadOrStore(message, true); !repeated {
		s.logger.Warn(message, attributes...)
	}
}

func responseOf(err error) minio.ErrorResponse {
	response, _ := errors.AsType[minio.ErrorResponse](err)
	return response
}

func isMissing(err error) bool {
	code := responseOf(err).Code
	return code == minio.NoSuchKey || code == minio.NoSuchUpload || code == minio.NoSuchBucket
}

// stat returns the label of an object, or nil if there is no object.
func (s *store) stat(ctx context.Context, u upload) (*label, error) {
	info, err := s.client.StatObject(ctx, u.Bucket, u.Key,
		minio.StatObjectOptions{ServerSideEncryption: s.customerKey})
	err = s3client.DetectMissing(ctx, s.client, u.Bucket, u.Key, err)
	if isMissing(err) {
		return nil, nil
	} else if err != nil {
		return nil, u.wrap("read the metadata of", err)
	}
	topicID, offsets, _ := strings.Cut(info.Metadata.Get(rangeHeader), "/")
	l := &label{offsetRange{TopicID: topicID},
		info.Metadata.Get(digestHeader), info.Metadata.Get(writerHeader)}
	_, _ = fmt.Sscanf(offsets, "%d-%d", &l.Start, &l.End) // another program's object has no range
	return l, nil
}

// locate returns the key for an object of a topic, and the label of any object that has that key.
func (s *store) locate(ctx context.Context, stem, extension, topicID string) (
	key string, existing *label, err error,
) {
	u := upload{Bucket: s.bucket, Key: stem + extension}
	existing, err = s.stat(ctx, u)
	if existing != nil && existing.TopicID != topicID {
		s.warnOnce("a key belongs to another program or to another topic of the same name; adding "+
			"the topic ID to such keys", "key", u.Key)
		u.Key = stem + "." + topicID + extension
		existing, err = s.stat(ctx, u)
	}
	return u.Key, existing, err
}

// begin creates an upload and returns its ID.
func (s *store) begin(ctx context.Context, u upload, tags map[string]string) (string, error) {
	options := s.putOptions()
	options.UserMetadata[rangeHeader] = fmt.Sprintf("%s/%d-%d", u.TopicID, u.Start, u.End)
	options.UserMetadata[digestHeader], options.UserTags = u.Digest, tags
	options.UserMetadata[writerHeader] = s.writer
	id, err := s.client.NewMultipartUpload(ctx, u.Bucket, u.Key, options)
	if status := responseOf(err).StatusCode; tags != nil && s.tagsOptional &&
		(status/100 == 4 || status == http.StatusNotImplemented) {
		cause := err
		if id, err = s.begin(ctx, u, nil); err == nil {
			s.warnOnce("writing objects without tags; allow s3:PutObjectTagging", "error", cause)
		}
		return id, err
	}
	return id, u.wrap("create the upload of", err)
}

func contentMD5(body []byte) string {
	sum := md5.Sum(body)
	return base64.StdEncoding.EncodeToString(sum[:])
}

func (s *store) putPart(ctx context.Context, u upload, body []byte) (etag string, err error) {
	options := minio.PutObjectPartOptions{
		Md5Base64: contentMD5(body), DisableContentSha256: true, SSE: s.customerKey}
	part, err := s.client.PutObjectPart(ctx, u.Bucket, u.Key, u.UploadID, 1,
		bytes.NewReader(body), int64(len(body)), options)
	return part.ETag, u.wrap("upload", err)
}

// complete creates the object, unless the store sees that its key has been taken in the meantime.
func (s *store) complete(ctx context.Context, u upload, etag string) error {
	options := minio.PutObjectOptions{ServerSideEncryption: s.customerKey}
	conditional := !s.unconditional.Load()
	if conditional {
		options.SetMatchETagExcept("*")
	}
	_, err := s.client.CompleteMultipartUpload(ctx, u.Bucket, u.Key, u.UploadID,
		[]minio.CompletePart{{PartNumber: 1, ETag: etag}}, options)
	if isMissing(err) || responseOf(err).StatusCode == http.StatusPreconditionFailed {
		// The client retries a request whose response was lost, so the object may be this upload's.
		if existing, _ := s.stat(ctx, u); u.equals(existing) {
			return nil
		}
	}
	switch response := responseOf(err); {
	case !conditional:
	case response.StatusCode == http.StatusNotImplemented || response.Code == "NotImplemented":
		s.warnOnce("the store has no conditional writes; give each connector its own topics.dir")
		s.unconditional.Store(true)
		return s.complete(ctx, u, etag)
	case response.StatusCode == http.StatusBadRequest:
		err = fmt.Errorf(
			"%w (if the store rejects If-None-Match, set enable.conditional.writes=false)", err)
	case response.StatusCode == http.StatusPreconditionFailed:
		err = fmt.Errorf("the key has been taken; give each connector its own topics.dir: %w", err)
	}
	return u.wrap("complete the upload of", err)
}

func (s *store) abort(ctx context.Context, u upload) error {
	if u.UploadID == "" {
		return nil
	}
	return u.wrap("abort the upload of",
		s.client.AbortMultipartUpload(ctx, u.Bucket, u.Key, u.UploadID))
}

// resolve completes or aborts the upload of an earlier task, and reports whether the object exists.
// The earlier task may still be running, but can no longer change the result.
func (s *store) resolve(ctx context.Context, u upload) (uploaded bool, err error) {
	existing, err := s.stat(ctx, u)
	if err != nil || u.equals(existing) {
		return err == nil, err
	}
	listed, err := s.client.ListObjectParts(ctx, u.Bucket, u.Key, u.UploadID, 0, 0)
	switch {
	case err != nil:
		err = u.wrap("list the parts of", err)
	case len(listed.ObjectParts) == 0 || existing != nil:
		err = s.abort(ctx, u)
	default:
		switch err = s.complete(ctx, u, listed.ObjectParts[0].ETag); responseOf(err).StatusCode {
		case http.StatusPreconditionFailed: // the object's label shows who was faster
			err = nil
		case http.StatusConflict: // S3 cannot complete this upload any more
			err = s.abort(ctx, u)
		}
	}
	if err != nil && !isMissing(err) {
		return false, err
	}
	existing, err = s.stat(ctx, u)
	return u.equals(existing), err
}

func (s *store) putManifest(ctx context.Context, key string, body []byte) error {
	options := s.putOptions()
	options.DisableContentSha256 = true
	_, err := s.client.PutObject(
		ctx, s.bucket, key, bytes.NewReader(body), int64(len(body)), contentMD5(body), "", options)
	return upload{Bucket: s.bucket, Key: key}.wrap("write the manifest", err)
}

// readManifest fills in an intent from its manifest.
func (s *store) readManifest(ctx context.Context, in *intent) error {
	u := upload{Bucket: in.Bucket, Key: in.Manifest}
	body, err := s.read(ctx, u)
	if err == nil {
		err = json.Unmarshal(body, in)
	}
	return u.wrap("read the manifest", err)
}

// read returns the contents of an object.
func (s *store) read(ctx context.Context, u upload) ([]byte, error) {
	body, _, _, err := s.client.GetObject(ctx, u.Bucket, u.Key,
		minio.GetObjectOptions{ServerSideEncryption: s.customerKey})
	if err != nil {
		return nil, s3client.DetectMissing(ctx, s.client, u.Bucket, u.Key, err)
	}
	defer body.Close()
	return io.ReadAll(io.LimitReader(body, objectBytesMax))
}

func (s *store) removeManifest(ctx context.Context, bucket, key string) {
	if err := s.client.RemoveObject(ctx, bucket, key, minio.RemoveObjectOptions{}); err != nil {
		s.warnOnce("cannot delete a manifest; allow s3:DeleteObject", "key", key, "error", err)
	}
}
