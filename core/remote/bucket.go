package remote

import (
	"bytes"
	"errors"
	"fmt"
	"time"

	"odradek/core/env"
	"odradek/core/task"
)

const (
	// attemptsMax is how often a request is tried. The first retry comes after retryPause.
	attemptsMax = 3
	retryPause  = 100 * time.Millisecond
	// requestTimeout is how long a request may make no progress. Later attempts at a segment get
	// longer, because buffers and proxies can hide its progress.
	requestTimeout = 10 * time.Second
	// documentBytesMax bounds the objects other than segments.
	documentBytesMax = 64 << 20
	// listedMax is the size of a page of keys.
	listedMax = 1000
)

// Bucket reads and changes the objects in a store. It belongs to one loop, whose tasks may use it
// concurrently. Its methods retry failed requests briefly. Their errors wrap those of
// env.ObjectStore, ErrCorrupt or ErrFormat, and name the object.
type Bucket struct {
	Store  env.ObjectStore
	Random env.Random
	// OnWorker runs work on another thread, as env.World.OnWorker does. If nil, the caller runs it.
	OnWorker func(t *task.Task, work func())
	// PageEntries is the number of entries that Append moves into a page, or 0 for DefaultPageEntries.
	PageEntries int
	// ChunkBytes is the size of the chunks of an index, or 0 for DefaultChunkBytes.
	ChunkBytes int64
	// Requests and Failures count the attempts, and those that the store did not serve.
	Requests, Failures int64

	pages  pageCache
	probed bool
}

// IsOutage reports whether an error is expected to end without an operator.
func IsOutage(err error) bool {
	return errors.Is(err, env.ErrUnavailable) || errors.Is(err, env.ErrThrottled)
}

// retry calls request, with the number of earlier attempts, until its result is final. A corrupt
// response is retried, because the object itself may be intact.
func (b *Bucket) retry(t *task.Task, request func(attempt int) error) error {
	for attempt := 0; ; attempt++ {
		b.Requests++
		err := request(attempt)
		if IsOutage(err) || errors.Is(err, env.ErrDenied) {
			b.Failures++
		}
		if attempt+1 == attemptsMax || !IsOutage(err) && !errors.Is(err, ErrCorrupt) {
			return err
		}
		t.Sleep(retryPause << (2 * attempt))
	}
}

func (b *Bucket) onWorker(t *task.Task, work func()) {
	if b.OnWorker == nil {
		work()
	} else {
		b.OnWorker(t, work)
	}
}

// Read decodes a JSON object into value, and returns its version.
func (b *Bucket) Read(t *task.Task, key string, value any) (env.ObjectVersion, error) {
	var o env.Object
	err := b.retry(t, func(int) (err error) {
		if o, err = b.getDocument(t, key); err != nil {
			return err
		}
		return DecodeDocument(key, o.Data, value)
	})
	return o.Version, wrap("read", key, err)
}

func (b *Bucket) getDocument(t *task.Task, key string) (env.Object, error) {
	return b.Store.Get(t, env.GetRequest{Key: key, BytesMax: documentBytesMax,
		Deadline: t.Now().Plus(requestTimeout), IdleTimeout: requestTimeout})
}

// Swap stores value as JSON if the object still has a version, or is absent if that is empty. It
// returns the new version. After any error, even env.ErrConflict, the write may have taken effect.
func (b *Bucket) Swap(t *task.Task, key string, version env.ObjectVersion, value any) (
	env.ObjectVersion, error) {
	q := env.PutRequest{Key: key, Data: encodeDocument(key, b.Random.Uint64(), value),
		IfAbsent: version == "", IfVersion: version, IdleTimeout: requestTimeout}
	var stored env.ObjectVersion
	err := b.retry(t, func(attempt int) (err error) {
		q.Deadline = t.Now().Plus(requestTimeout)
		if stored, err = b.Store.Put(t, q); attempt == 0 || !errors.Is(err, env.ErrConflict) {
			return err
		}
		// The conflict may be with an earlier attempt, whose response was lost.
		b.Requests++
		if o, failed := b.getDocument(t, key); failed == nil && bytes.Equal(o.Data, q.Data) {
			stored, err = o.Version, nil
		}
		return err
	})
	return stored, wrap("write", key, err)
}

// put stores an immutable object.
func (b *Bucket) put(t *task.Task, key string, data []byte) error {
	return wrap("write", key, b.retry(t, func(attempt int) error {
		_, err := b.Store.Put(t, env.PutRequest{Key: key, Data: data,
			Deadline: t.Now().Plus(requestTimeout << (2 * attempt)), IdleTimeout: requestTimeout})
		return err
	}))
}

// Delete removes an object, if it exists.
func (b *Bucket) Delete(t *task.Task, key string) error {
	return wrap("delete", key, b.retry(t, func(int) error {
		return b.Store.Delete(t, env.DeleteRequest{Key: key, Deadline: t.Now().Plus(requestTimeout)})
	}))
}

// List calls visit for each entry below a prefix, until it returns false or an error. See
// env.ObjectStore for the order, and env.ListRequest for shallow.
func (b *Bucket) List(t *task.Task, prefix string, shallow bool,
	visit func(env.ObjectEntry) (more bool, err error)) error {
	for q := (env.ListRequest{Prefix: prefix, Shallow: shallow, Limit: listedMax}); ; {
		var page env.ObjectPage
		err := b.retry(t, func(int) (err error) {
			q.Deadline = t.Now().Plus(requestTimeout)
			page, err = b.Store.List(t, q)
			return err
		})
		if err != nil {
			return wrap("list", prefix, err)
		}
		for _, entry := range page.Entries {
			if more, err := visit(entry); !more || err != nil {
				return err
			}
		}
		if q.Token = page.Next; q.Token == "" {
			return nil
		}
	}
}

func wrap(operation, key string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s %s: %w", operation, key, err)
}
