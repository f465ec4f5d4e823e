package objectstore

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
)

// listLimitMax is S3's largest page.
const listLimitMax = 1000

// backend makes blocking requests with valid keys. It ignores their Deadline fields, and its errors
// wrap those of env.ObjectStore.
type backend interface {
	reader
	put(ctx context.Context, q env.PutRequest) (env.ObjectVersion, error)
	delete(ctx context.Context, key string) error
}

// reader is the part of a backend that changes nothing.
type reader interface {
	get(ctx context.Context, q env.GetRequest) (env.Object, error)
	getRange(ctx context.Context, q env.RangeRequest) (env.ObjectRange, error)
	list(ctx context.Context, q env.ListRequest) (env.ObjectPage, error)
	close()
}

var errFull = fmt.Errorf("%w: %w", env.ErrThrottled, env.ErrNoSpace)

// Store is a bucket, a directory or the overlay of a rehearsal. It is safe for concurrent use.
type Store struct {
	url     string // without a final slash
	backend backend
	// slots has an element for each request in the backend, so that a hung file system blocks a
	// limited number of threads.
	slots chan struct{}
	// steps counts the progress of all requests.
	steps     atomic.Int64
	versioned func()
}

// Open returns the store at settings.URL. It reads local credentials and certificates, but does not
// access the store.
func Open(settings config.RemoteStorage) (*Store, error) {
	at, err := config.ParseRemoteURL(settings.URL)
	if err != nil {
		return nil, fmt.Errorf("invalid %s: %w", config.RemoteStorageURL, err)
	}
	s := &Store{url: strings.TrimSuffix(settings.URL, "/"), versioned: func() {},
		slots: make(chan struct{}, bucketRequestsMax)}
	if s.backend, err = s.openBackend(at, settings.S3); err != nil {
		return nil, fmt.Errorf("open %s: %w", s.url, err)
	}
	if settings.RehearsalURL != "" {
		if err := s.overlaySource(at, settings); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// openBackend opens a location. A directory lowers the store's limit on requests.
func (s *Store) openBackend(at config.RemoteLocation, settings config.RemoteS3) (backend, error) {
	if at.Directory == "" {
		return openBucket(at, settings, func() { s.versioned() })
	}
	s.slots = make(chan struct{}, directoryRequestsMax)
	return openDirectory(at.Directory)
}

// The warning about a versioned bucket.
const (
	VersionedWarning = "the bucket keeps versions, so deleted records and replaced manifests stay " +
		"stored and billed"
	VersionedRemedy = "unless it has one, add a lifecycle rule that expires noncurrent versions and " +
		"delete markers"
)

// OnVersioned calls report once, on any goroutine, if an object that is read has a version ID. That
// needs no permission on the bucket's configuration. Call it before the first request.
func (s *Store) OnVersioned(report func()) { s.versioned = sync.OnceFunc(report) }

// closeTimeout bounds the wait of Close, because a file system may hang.
const closeTimeout = 2 * time.Second

// Close closes idle connections. Requests end with their tasks, and Close waits briefly for them,
// so that a directory store no longer changes afterwards.
func (s *Store) Close() {
	defer s.backend.close()
	timeout := time.After(closeTimeout)
	for range cap(s.slots) {
		select {
		case s.slots <- struct{}{}:
			defer func() { <-s.slots }()
		case <-timeout:
			return
		}
	}
}

// Bind returns the store's client for one loop. Any goroutine may call post, which must run its
// argument on the loop's thread between tasks, unless the loop has stopped.
func (s *Store) Bind(post func(func()) bool) *Client { return &Client{s, post} }

// Client implements env.ObjectStore for the tasks of one loop. It rejects a key with env.ErrDenied
// if one of its elements is empty or starts with a dot.
type Client struct {
	store *Store
	post  func(func()) bool
}

var (
	_ env.ObjectStore = (*Client)(nil)
	_ env.RangeReader = (*Client)(nil)
)

// Put implements env.ObjectStore.
func (c *Client) Put(t *task.Task, q env.PutRequest) (env.ObjectVersion, error) {
	invalid := checkKey(q.Key)
	if q.IfAbsent && q.IfVersion != "" {
		invalid = fmt.Errorf("%w: an object cannot both be absent and have a version", env.ErrConflict)
	}
	return request(c, t, call{"put", q.Key, q.Deadline, q.IdleTimeout, invalid},
		func(ctx context.Context) (env.ObjectVersion, error) { return c.store.backend.put(ctx, q) })
}

// Get implements env.ObjectStore.
func (c *Client) Get(t *task.Task, q env.GetRequest) (env.Object, error) {
	return request(c, t, call{"get", q.Key, q.Deadline, q.IdleTimeout, checkKey(q.Key)},
		func(ctx context.Context) (env.Object, error) { return c.store.backend.get(ctx, q) })
}

// GetRange implements env.RangeReader.
func (c *Client) GetRange(t *task.Task, q env.RangeRequest) (env.ObjectRange, error) {
	invalid := checkKey(q.Key)
	if q.Offset < 0 || q.Length < 1 {
		invalid = fmt.Errorf("%w: invalid range of %d bytes at %d", env.ErrDenied, q.Length, q.Offset)
	}
	return request(c, t, call{"get", q.Key, q.Deadline, q.IdleTimeout, invalid},
		func(ctx context.Context) (env.ObjectRange, error) { return c.store.backend.getRange(ctx, q) })
}

// List implements env.ObjectStore.
func (c *Client) List(t *task.Task, q env.ListRequest) (env.ObjectPage, error) {
	var invalid error
	switch parent, ok := strings.CutSuffix(q.Prefix, "/"); {
	case q.Limit < 1 || q.Limit > listLimitMax:
		invalid = fmt.Errorf("%w: the limit must be from 1 to %d", env.ErrDenied, listLimitMax)
	case ok:
		invalid = checkKey(parent)
	case q.Prefix != "":
		invalid = fmt.Errorf("%w: the prefix must end with a slash", env.ErrDenied)
	}
	return request(c, t, call{"list", q.Prefix, q.Deadline, 0, invalid},
		func(ctx context.Context) (env.ObjectPage, error) { return c.store.backend.list(ctx, q) })
}

// Delete implements env.ObjectStore.
func (c *Client) Delete(t *task.Task, q env.DeleteRequest) error {
	_, err := request(c, t, call{"delete", q.Key, q.Deadline, 0, checkKey(q.Key)},
		func(ctx context.Context) (any, error) { return nil, c.store.backend.delete(ctx, q.Key) })
	return err
}

// Call runs a blocking function on a goroutine and returns its result. Other tasks run in the
// meantime. If the task is cancelled, so is the function's context, but the task does not wait.
func (c *Client) Call(t *task.Task, work func(ctx context.Context) error) error {
	result, cancel := start(c, func(ctx context.Context) (any, error) { return nil, work(ctx) })
	defer cancel()
	_, err := result.Await(t, kafka.Never, "the object store")
	return err
}

// checkKey rejects keys that could leave a directory store or name its own files.
func checkKey(key string) error {
	if !fs.ValidPath(key) || strings.Contains("/"+key, "/.") || strings.ContainsRune(key, 0) {
		return fmt.Errorf("%w: invalid key %q", env.ErrDenied, key)
	}
	return nil
}

// call describes a request. It fails at once if invalid is set.
type call struct {
	verb, key string
	deadline  kafka.Instant
	idle      time.Duration
	invalid   error
}

func request[T any](
	c *Client, t *task.Task, q call, work func(context.Context) (T, error),
) (T, error) {
	var result, none T
	began, err := t.Now(), q.invalid
	if err == nil {
		result, err = await(c, t, q, work)
	}
	switch timedOut := errors.Is(err, task.ErrDeadline); {
	case timedOut && q.idle > 0:
		err = fmt.Errorf("%w: no progress for %v", env.ErrUnavailable, q.idle)
	case timedOut:
		err = fmt.Errorf("%w: no response within %v", env.ErrUnavailable, max(q.deadline.Since(began), 0))
	}
	if err != nil {
		return none, fmt.Errorf("%s %s/%s: %w", q.verb, c.store.url, q.key, err)
	}
	return result, nil
}

// await runs work in a slot of the store. Its context is cancelled when the task stops waiting.
func await[T any](
	c *Client, t *task.Task, q call, work func(context.Context) (T, error),
) (T, error) {
	var none T
	if q.deadline <= t.Now() {
		return none, task.ErrDeadline
	}
	p := &progress{all: &c.store.steps}
	result, cancel := start(c, func(ctx context.Context) (T, error) {
		select {
		case c.store.slots <- struct{}{}:
			defer func() { <-c.store.slots }()
		case <-ctx.Done():
		}
		if ctx.Err() != nil {
			return none, ctx.Err() // the task no longer waits
		}
		p.started.Store(true)
		value, err := work(context.WithValue(ctx, progressKey{}, p))
		if ctx.Err() == nil {
			p.step()
		}
		return value, err
	})
	defer cancel()
	return awaitProgress(t, result, q.deadline, q.idle, p.position)
}

// start runs work on a goroutine, and resolves the future on the client's loop.
func start[T any](c *Client, work func(context.Context) (T, error)) (
	*task.Future[T], context.CancelFunc) {
	ctx, cancel := context.WithCancel(context.Background())
	result := new(task.Future[T])
	go func() {
		value, err := work(ctx)
		c.post(func() { result.Resolve(value, err) })
	}()
	return result, cancel
}

// rangeBuffer returns the memory for the part of a range that an object of the given size has.
func rangeBuffer(q env.RangeRequest, size int64) []byte {
	length := max(min(q.Length, size-q.Offset), 0)
	if length > int64(cap(q.Buffer)) {
		return make([]byte, length)
	}
	return q.Buffer[:length]
}

// objectBuffer returns the memory for an object of the given size.
func objectBuffer(q env.GetRequest, size int64) ([]byte, error) {
	switch {
	case size > q.BytesMax:
		return nil, fmt.Errorf("%w: the limit is %d bytes", env.ErrTooLarge, q.BytesMax)
	case size > int64(cap(q.Buffer)):
		return make([]byte, size), nil
	}
	return q.Buffer[:size], nil
}
