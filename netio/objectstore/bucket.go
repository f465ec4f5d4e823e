package objectstore

import (
	"bytes"
	"context"
	"crypto/md5"
	"crypto/tls"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"odradek/core/env"
	"odradek/core/metadata/config"
	"odradek/netio/objectstore/s3client"
)

// bucket is the backend for S3.
type bucket struct {
	name   string
	prefix string // empty, or ends with a slash
	useMD5 bool

	transport *http.Transport
	client    *s3client.Client
	// versioned is called for each object that shows that the bucket keeps versions.
	versioned func()
}

func (b *bucket) close() { b.transport.CloseIdleConnections() }

func (b *bucket) put(ctx context.Context, q env.PutRequest) (env.ObjectVersion, error) {
	// The checksum header is signed, so hashing the body for the signature would add nothing.
	options, digest := minio.PutObjectOptions{DisableContentSha256: true}, ""
	if b.useMD5 {
		sum := md5.Sum(q.Data)
		digest = base64.StdEncoding.EncodeToString(sum[:])
	} else {
		options.UserMetadata = map[string]string{
			minio.ChecksumCRC32C.Key(): minio.ChecksumCRC32C.ChecksumBytes(q.Data).Encoded()}
	}
	options.ServerSideEncryption = b.client.Encryption
	if q.IfAbsent {
		options.SetMatchETagExcept("*")
	}
	var info minio.UploadInfo
	send := func(options minio.PutObjectOptions) (err error) {
		body := withProgress(ctx, bytes.NewReader(q.Data))
		info, err = b.client.PutObject(progressOf(ctx).watchSocket(ctx), b.name, b.prefix+q.Key, body,
			int64(len(q.Data)), digest, "", options)
		return err
	}
	var err error
	if q.IfVersion == "" {
		err = send(options)
	} else {
		err = b.client.IfMatch(ctx, b.prefix+q.Key, string(q.IfVersion), options, send)
		err = b.detectMissing(ctx, q.Key, err)
	}
	switch {
	case isMissing(err) && q.IfVersion != "":
		return "", fmt.Errorf("%w: it does not exist", env.ErrConflict)
	case err != nil:
		return "", classify(err)
	case info.ETag == "":
		return "", errNotS3
	}
	return env.ObjectVersion(info.ETag), nil
}

func (b *bucket) get(ctx context.Context, q env.GetRequest) (env.Object, error) {
	options := minio.GetObjectOptions{ServerSideEncryption: b.client.CustomerKey}
	body, info, _, err := b.client.GetObject(ctx, b.name, b.prefix+q.Key, options)
	err = b.detectMissing(ctx, q.Key, err)
	if isMissing(err) {
		return env.Object{}, env.ErrNotExist
	} else if err != nil {
		return env.Object{}, classify(err)
	}
	defer body.Close()
	if info.ETag == "" {
		return env.Object{}, errNotS3
	}
	if info.VersionID != "" && info.VersionID != "null" {
		b.versioned()
	}
	if info.Size < 0 { // a proxy has replaced Content-Length with chunks
		data, err := readChunked(withProgress(ctx, body), q)
		return env.Object{Data: data, Version: env.ObjectVersion(info.ETag)}, err
	}
	data, err := objectBuffer(q, info.Size)
	if err != nil {
		return env.Object{}, err
	}
	if n, err := io.ReadFull(withProgress(ctx, body), data); err != nil {
		return env.Object{}, fmt.Errorf("%w: received %d of %d bytes: %w",
			env.ErrUnavailable, n, len(data), err)
	}
	return env.Object{Data: data, Version: env.ObjectVersion(info.ETag)}, nil
}

// readChunked reads a body of unknown length.
func readChunked(body io.Reader, q env.GetRequest) ([]byte, error) {
	all, err := io.ReadAll(io.LimitReader(body, max(q.BytesMax, q.BytesMax+1))) // no overflow
	if err != nil {
		return nil, fmt.Errorf("%w: received only %d bytes: %w", env.ErrUnavailable, len(all), err)
	}
	data, err := objectBuffer(q, int64(len(all)))
	copy(data, all)
	return data, err
}

func (b *bucket) list(ctx context.Context, q env.ListRequest) (page env.ObjectPage, err error) {
	// ListObjectsV2 takes no context, so it gets a client whose transport adds one.
	client, err := b.client.Through(contextTransport{ctx, b.transport})
	if err != nil {
		return page, classify(err)
	}
	delimiter := ""
	if q.Shallow {
		delimiter = "/"
	}
	result, err := client.ListObjectsV2(b.name, b.prefix+q.Prefix, "", q.Token, delimiter, q.Limit)
	if err != nil {
		return page, classify(err)
	} else if result.Name == "" {
		return page, errNotS3
	}
	for _, object := range result.Contents {
		// Other programs create objects that no request can name, such as "folder/" and ".DS_Store".
		if checkKey(strings.TrimPrefix(object.Key, b.prefix)) == nil {
			page.Entries = append(page.Entries, env.ObjectEntry{Key: object.Key, Size: object.Size,
				ArchiveClass: archiveClass(object.StorageClass)})
		}
	}
	for _, directory := range result.CommonPrefixes {
		page.Entries = append(page.Entries, env.ObjectEntry{Key: directory.Prefix})
	}
	for i, entry := range page.Entries {
		if !strings.HasPrefix(entry.Key, b.prefix+q.Prefix) {
			return page, fmt.Errorf("%w: the server listed %q", env.ErrUnavailable, entry.Key)
		}
		page.Entries[i].Key = entry.Key[len(b.prefix):]
	}
	slices.SortFunc(page.Entries, compareKeys)
	if result.IsTruncated {
		page.Next = result.NextContinuationToken
	}
	return page, nil
}

// archiveClass returns a storage class if its objects must be retrieved, or else "". An object
// keeps that class while a retrieved copy is readable.
func archiveClass(class string) string {
	if class == "GLACIER" || class == "DEEP_ARCHIVE" {
		return class
	}
	return ""
}

func compareKeys(a, b env.ObjectEntry) int { return strings.Compare(a.Key, b.Key) }

func (b *bucket) delete(ctx context.Context, key string) error {
	err := b.client.RemoveObject(ctx, b.name, b.prefix+key, minio.RemoveObjectOptions{})
	if err != nil && !isMissing(err) {
		return classify(err)
	}
	return nil
}

var errNotS3 = fmt.Errorf("%w: the response is not from an S3 server; check %s",
	env.ErrUnavailable, config.RemoteS3Endpoint)

// isFromS3 reports whether the response had an S3 error document. For other responses, such as a
// proxy's error page, the client derives a code from the status.
func isFromS3(response minio.ErrorResponse) bool { return response.XMLName.Local == "Error" }

// isMissing reports whether the server has stated that the bucket exists but the object does not.
func isMissing(err error) bool {
	response := s3client.Response(err)
	return response.Code == minio.NoSuchKey && isFromS3(response)
}

func (b *bucket) detectMissing(ctx context.Context, key string, err error) error {
	return s3client.DetectMissing(ctx, b.client.Core, b.name, b.prefix+key, err)
}

// classify wraps the error of a request in one of env.ObjectStore.
func classify(err error) error {
	if response, ok := errors.AsType[minio.ErrorResponse](err); ok && response.StatusCode != 0 {
		return classifyResponse(response)
	}
	if errors.As(err, new(*tls.CertificateVerificationError)) ||
		errors.Is(err, s3client.ErrNeverMatches) {
		return fmt.Errorf("%w: %w", env.ErrDenied, settingNames.Explain(err))
	}
	if sts, ok := errors.AsType[credentials.ErrorResponse](err); ok {
		if sts.STSError.Type == "Sender" && sts.STSError.Code != "Throttling" {
			return fmt.Errorf("%w: assume the role: %w", env.ErrDenied, err)
		}
		err = fmt.Errorf("assume the role: %w", err)
	}
	return fmt.Errorf("%w: %w", env.ErrUnavailable, err)
}

func classifyResponse(response minio.ErrorResponse) error {
	kind, remedy := env.ErrDenied, settingNames.Remedy(response)
	switch status, code := response.StatusCode, response.Code; {
	case status == http.StatusPreconditionFailed:
		return env.ErrConflict
	case status == http.StatusNotFound && !isFromS3(response):
		return fmt.Errorf("HTTP 404: %w", errNotS3)
	case code == "ConditionalRequestConflict", code == "OperationAborted":
		// A concurrent request may still fail, so this does not show that the condition is false.
		kind = env.ErrThrottled
	case code == "QuotaExceeded", code == "XMinioAdminBucketQuotaExceeded",
		status == http.StatusInsufficientStorage:
		kind, remedy = errFull, "add space, or raise the bucket's quota"
	case code == "SlowDown", status == http.StatusTooManyRequests,
		strings.Contains(code, "Throttl"): // such as KMS.ThrottlingException, which may have status 400
		kind = env.ErrThrottled
	case code == "InvalidObjectState":
		kind = env.ErrArchived
	case status == http.StatusNotImplemented:
		remedy = fmt.Sprintf("the server must support conditional writes, the checksum in %s and any "+
			"encryption in %s", config.RemoteS3Checksum, EncryptionSetting)
	case status < 300, status >= 500, status == http.StatusRequestTimeout, status == 499,
		code == "RequestTimeout", code == "BadDigest", code == "IncompleteBody":
		kind = env.ErrUnavailable // 499 is a proxy's status for a cancelled request
	}
	if remedy != "" {
		remedy = "; " + remedy
	}
	if !isFromS3(response) {
		return fmt.Errorf("%w: HTTP %d%s", kind, response.StatusCode, remedy)
	}
	return fmt.Errorf("%w: %s (HTTP %d): %.300s%s", kind, response.Code, response.StatusCode,
		strings.TrimSuffix(response.Message, "."), remedy)
}
