package s3client

import (
	"context"
	"errors"
	"net/http"

	"github.com/minio/minio-go/v7"
)

// The forms of an ETag in If-Match. HTTP requires quotes, but some servers match only without them.
const (
	formUnknown int32 = iota
	formQuoted
	formUnquoted
)

// ErrNeverMatches means that a server accepts no form of If-Match.
var ErrNeverMatches = errors.New("the server rejects If-Match although the object has that ETag; " +
	"use a store that supports conditional writes")

// IfMatch calls put with options that require an object to have an ETag.
//
// Until one such write has succeeded, a rejected one is repeated without quotes. That happens only
// if the object has the ETag, because another server might ignore the malformed condition.
func (c *Client) IfMatch(ctx context.Context, key, etag string, options minio.PutObjectOptions,
	put func(minio.PutObjectOptions) error) error {
	if form := c.etagForm.Load(); form != formUnknown {
		return put(withMatch(options, etag, form))
	}
	for _, form := range []int32{formQuoted, formUnquoted} {
		err := put(withMatch(options, etag, form))
		if err == nil {
			c.etagForm.CompareAndSwap(formUnknown, form)
		}
		if Response(err).StatusCode != http.StatusPreconditionFailed || !c.hasETag(ctx, key, etag) {
			return err
		}
	}
	return ErrNeverMatches
}

func (c *Client) hasETag(ctx context.Context, key, etag string) bool {
	options := minio.StatObjectOptions{ServerSideEncryption: c.CustomerKey}
	info, err := c.StatObject(ctx, c.bucket, key, options)
	return err == nil && info.ETag == etag
}

func withMatch(options minio.PutObjectOptions, etag string, form int32) minio.PutObjectOptions {
	options.SetMatchETag(etag)
	if form == formUnquoted {
		// The library always adds quotes, and signs the header. Header returns the slice that it sends.
		options.Header()["If-Match"][0] = etag
	}
	return options
}
