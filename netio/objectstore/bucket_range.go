package objectstore

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"

	"github.com/minio/minio-go/v7"

	"odradek/core/env"
	"odradek/netio/objectstore/s3client"
)

func (b *bucket) getRange(ctx context.Context, q env.RangeRequest) (env.ObjectRange, error) {
	q.Length = min(q.Length, math.MaxInt64-q.Offset)
	options := minio.GetObjectOptions{ServerSideEncryption: b.client.CustomerKey}
	options.Set("Range", fmt.Sprintf("bytes=%d-%d", q.Offset, q.Offset+q.Length-1))
	body, info, header, err := b.client.GetObject(ctx, b.name, b.prefix+q.Key, options)
	err = b.detectMissing(ctx, q.Key, err)
	switch {
	case s3client.Response(err).StatusCode == http.StatusRequestedRangeNotSatisfiable:
		return env.ObjectRange{Size: q.Offset}, nil
	case isMissing(err):
		return env.ObjectRange{}, env.ErrNotExist
	case err != nil:
		return env.ObjectRange{}, classify(err)
	}
	defer body.Close()
	if info.ETag == "" {
		return env.ObjectRange{}, errNotS3
	}
	part, err := readRange(withProgress(ctx, body), header.Get("Content-Range"), info.Size, q)
	if err != nil {
		return env.ObjectRange{}, fmt.Errorf("%w: read %d bytes at %d: %w", env.ErrUnavailable,
			q.Length, q.Offset, err)
	}
	return part, nil
}

// readRange takes a range from a body of the given size, which is negative if unknown. Without a
// contentRange, the server has ignored the range and sends the whole object.
func readRange(body io.Reader, contentRange string, size int64, q env.RangeRequest) (
	env.ObjectRange, error) {
	var first, last int64
	if contentRange != "" {
		_, err := fmt.Sscanf(contentRange, "bytes %d-%d/%d", &first, &last, &size)
		if err != nil || first < 0 || first > q.Offset || size < 0 {
			return env.ObjectRange{}, fmt.Errorf("the server sent the range %.80q", contentRange)
		}
	}
	if size < 0 {
		return readChunkedRange(body, q)
	}
	part := env.ObjectRange{Data: rangeBuffer(q, size), Size: size}
	if len(part.Data) == 0 {
		return part, nil
	}
	if _, err := io.CopyN(io.Discard, body, q.Offset-first); err != nil {
		return part, err
	}
	_, err := io.ReadFull(body, part.Data)
	return part, err
}

// readChunkedRange reads a whole object, to learn its size, and keeps a range.
func readChunkedRange(body io.Reader, q env.RangeRequest) (env.ObjectRange, error) {
	var kept bytes.Buffer
	before, skipErr := io.Copy(io.Discard, io.LimitReader(body, q.Offset))
	within, readErr := io.Copy(&kept, io.LimitReader(body, q.Length))
	after, drainErr := io.Copy(io.Discard, body)
	part := env.ObjectRange{Data: append(q.Buffer[:0], kept.Bytes()...), Size: before + within + after}
	return part, errors.Join(skipErr, readErr, drainErr)
}
