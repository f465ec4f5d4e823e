package s3

import (
	"bytes"
	"context"
	"crypto/md5"
	"encoding/base64"
	"fmt"
	"net/http"
	"strings"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/encrypt"
)

// rangeHeader is the object metadata that identifies the records of an object.
const rangeHeader = "X-Amz-Meta-Kafka-Range"

// intent describes an upload. Before the upload, it is committed as the metadata of offset Start.
type intent struct {
	Bucket   string `json:"bucket"`
	Key      string `json:"key"`
	UploadID string `json:"upload"`
	TopicID  string `json:"topic"`
	Start    int64  `json:"start"`
	End      int64  `json:"end"` // exclusive
}

func (in intent) label() string { return fmt.Sprintf("%s/%d-%d", in.TopicID, in.Start, in.End) }

func (in intent) wrap(operation string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s s3://%s/%s: %w", operation, in.Bucket, in.Key, err)
}

// store makes the requests of the upload protocol. It is safe for concurrent use.
type store struct {
	client     *minio.Core
	transport  *http.Transport
	bucket     string
	encryption encrypt.ServerSide
}

func isMissing(err error) bool {
	code := minio.ToErrorResponse(err).Code
	return code == minio.NoSuchKey || code == minio.NoSuchUpload || code == minio.NoSuchBucket
}

func (s *store) stat(ctx context.Context, in intent) (label string, exists bool, err error) {
	info, err := s.client.StatObject(ctx, in.Bucket, in.Key, minio.StatObjectOptions{})
	if isMissing(err) {
		return "", false, nil
	}
	return info.Metadata.Get(rangeHeader), err == nil, in.wrap("read the metadata of", err)
}

// begin chooses the key of an intent and creates its upload.
func (s *store) begin(ctx context.Context, in *intent, stem, extension string) error {
	in.Bucket, in.Key = s.bucket, stem+extension
	label, exists, err := s.stat(ctx, *in)
	if err != nil {
		return err
	}
	if exists && !strings.HasPrefix(label, in.TopicID+"/") {
		// A recreated topic reuses offsets, so add the topic ID to avoid overwriting the old archive.
		in.Key = stem + "." + in.TopicID + extension
	}
	in.UploadID, err = s.client.NewMultipartUpload(ctx, in.Bucket, in.Key, minio.PutObjectOptions{
		UserMetadata: map[string]string{rangeHeader: in.label()}, ServerSideEncryption: s.encryption})
	return in.wrap("create the upload of", err)
}

// upload writes the object of a committed intent.
func (s *store) upload(ctx context.Context, in intent, body []byte) error {
	sum := md5.Sum(body)
	options := minio.PutObjectPartOptions{
		Md5Base64: base64.StdEncoding.EncodeToString(sum[:]), DisableContentSha256: true}
	part, err := s.client.PutObjectPart(ctx, in.Bucket, in.Key, in.UploadID, 1,
		bytes.NewReader(body), int64(len(body)), options)
	if err == nil {
		err = s.complete(ctx, in, part)
	}
	return in.wrap("upload", err)
}

func (s *store) complete(ctx context.Context, in intent, part minio.ObjectPart) error {
	_, err := s.client.CompleteMultipartUpload(ctx, in.Bucket, in.Key, in.UploadID,
		[]minio.CompletePart{{PartNumber: 1, ETag: part.ETag}}, minio.PutObjectOptions{})
	return err
}

// resolve completes or aborts the upload of an earlier task, and reports whether the object exists.
// The earlier task may still be running, but can no longer change the result.
func (s *store) resolve(ctx context.Context, in intent) (uploaded bool, err error) {
	listed, err := s.client.ListObjectParts(ctx, in.Bucket, in.Key, in.UploadID, 0, 0)
	if err == nil && len(listed.ObjectParts) > 0 {
		err = s.complete(ctx, in, listed.ObjectParts[0])
	} else if err == nil {
		err = s.client.AbortMultipartUpload(ctx, in.Bucket, in.Key, in.UploadID)
	}
	if err != nil && !isMissing(err) {
		return false, in.wrap("end the interrupted upload of", err)
	}
	label, _, err := s.stat(ctx, in)
	return label == in.label(), err
}
