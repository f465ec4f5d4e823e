package simobjects

import (
	"bytes"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"

	"odradek/core/assert"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

// Verb is the type of a request.
type Verb uint8

// The verbs.
const (
	Get Verb = iota
	List
	Put
	Delete
	verbs
)

// String returns the verb in lower case.
func (v Verb) String() string { return [...]string{"get", "list", "put", "delete"}[v] }

// Writes reports whether the verb changes the bucket.
func (v Verb) Writes() bool { return v >= Put }

// Bucket holds objects. Use New to create one.
type Bucket struct {
	// IgnoresConditions makes every Put unconditional, as some stores do.
	IgnoresConditions bool
	// Requests counts the requests by verb, including those that fail.
	Requests [verbs]int
	// Bytes counts the downloaded (Get) and uploaded (Put) data, including that of failed transfers.
	Bytes [verbs]int64
	// DisturbedUntil is the Client.Now at which the last failed or slow request of a Client returns.
	DisturbedUntil kafka.Instant

	// keys is sorted.
	keys      []string
	objects   map[string]env.Object
	observers []func(Change)
	outages   []*Outage
	link      link
	// archived maps keys to archive classes.
	archived map[string]string
	// recent holds the latest changes that clients made, oldest first, for stale listings.
	recent []pastChange
}

// Change is a Put or Delete that has taken effect.
type Change struct {
	Key string
	// Old and New are nil if the object does not exist. They must not be modified.
	Old, New []byte
	// Node is Client.Node, or empty for a direct call of the bucket.
	Node string
}

// New returns an empty bucket.
func New() *Bucket {
	return &Bucket{objects: map[string]env.Object{}, archived: map[string]string{}}
}

// Observe calls fn after every change by a Put or Delete.
func (b *Bucket) Observe(fn func(Change)) { b.observers = append(b.observers, fn) }

// Keys returns the keys with a prefix, in ascending order.
func (b *Bucket) Keys(prefix string) []string {
	from, _ := slices.BinarySearch(b.keys, prefix)
	to := from
	for to < len(b.keys) && strings.HasPrefix(b.keys[to], prefix) {
		to++
	}
	return slices.Clone(b.keys[from:to])
}

// Peek returns an object's data, which must not be modified, or nil if it does not exist.
func (b *Bucket) Peek(key string) []byte { return b.objects[key].Data }

// Tamper replaces an object's data but not its version, or removes the object if data is nil.
// Observers are not called.
func (b *Bucket) Tamper(key string, data []byte) {
	version := b.objects[key].Version
	if version == "" {
		version = versionOf(data)
	}
	b.set(key, env.Object{Data: data, Version: version})
}

// Archive moves an object to an archive class until it is replaced. An empty class retrieves it.
func (b *Bucket) Archive(key, class string) { b.archived[key] = class }

// Put implements env.ObjectStore.
func (b *Bucket) Put(_ *task.Task, q env.PutRequest) (env.ObjectVersion, error) {
	b.Requests[Put]++
	b.Bytes[Put] += int64(len(q.Data))
	return b.put("", q)
}

// Get implements env.ObjectStore.
func (b *Bucket) Get(_ *task.Task, q env.GetRequest) (env.Object, error) {
	b.Requests[Get]++
	b.Bytes[Get] += int64(len(b.Peek(q.Key)))
	return b.get(q)
}

// GetRange implements env.RangeReader. It counts as a Get.
func (b *Bucket) GetRange(_ *task.Task, q env.RangeRequest) (env.ObjectRange, error) {
	b.Requests[Get]++
	b.Bytes[Get] += int64(len(b.peekRange(q)))
	return b.getRange(q)
}

// List implements env.ObjectStore.
func (b *Bucket) List(_ *task.Task, q env.ListRequest) (env.ObjectPage, error) {
	b.Requests[List]++
	return pageOf(b.entries(q.Prefix), q), nil
}

// Delete implements env.ObjectStore.
func (b *Bucket) Delete(_ *task.Task, q env.DeleteRequest) error {
	b.Requests[Delete]++
	b.change("", q.Key, env.Object{})
	return nil
}

// versionOf depends only on the data, as an ETag does.
func versionOf(data []byte) env.ObjectVersion {
	// A CRC of data that ends with its own CRC is constant, so the halves are summed separately.
	half := len(data) / 2
	return env.ObjectVersion(fmt.Sprintf("%x-%08x%08x", len(data),
		crc32.ChecksumIEEE(data[:half]), crc32.ChecksumIEEE(data[half:])))
}

func (b *Bucket) put(node string, q env.PutRequest) (env.ObjectVersion, error) {
	assert.That(q.Key != "" && !strings.HasSuffix(q.Key, "/") && len(b.Keys(q.Key+"/")) == 0,
		"an object's key is not a directory")
	old, exists := b.objects[q.Key]
	if !b.IgnoresConditions &&
		(q.IfAbsent && exists || q.IfVersion != "" && q.IfVersion != old.Version) {
		return "", fmt.Errorf("put %s: %w", q.Key, env.ErrConflict)
	}
	o := env.Object{Data: append([]byte{}, q.Data...), Version: versionOf(q.Data)}
	b.change(node, q.Key, o)
	return o.Version, nil
}

func (b *Bucket) get(q env.GetRequest) (env.Object, error) {
	if err := b.checkReadable(q.Key); err != nil {
		return env.Object{}, err
	}
	o := b.objects[q.Key]
	switch {
	case int64(len(o.Data)) > q.BytesMax:
		return env.Object{}, fmt.Errorf("get %s of %d bytes: %w", q.Key, len(o.Data), env.ErrTooLarge)
	case cap(q.Buffer) >= len(o.Data):
		o.Data = append(q.Buffer[:0], o.Data...)
	default:
		o.Data = bytes.Clone(o.Data)
	}
	return o, nil
}

func (b *Bucket) getRange(q env.RangeRequest) (env.ObjectRange, error) {
	if err := b.checkReadable(q.Key); err != nil {
		return env.ObjectRange{}, err
	}
	data := b.peekRange(q)
	if len(data) == 0 {
		return env.ObjectRange{Size: q.Offset}, nil // S3 does not report the size either
	}
	return env.ObjectRange{Data: append(q.Buffer[:0], data...), Size: int64(len(b.Peek(q.Key)))}, nil
}

func (b *Bucket) peekRange(q env.RangeRequest) []byte {
	assert.That(q.Offset >= 0 && q.Length > 0, "a range is valid")
	data := b.Peek(q.Key)
	data = data[min(q.Offset, int64(len(data))):]
	return data[:min(q.Length, int64(len(data)))]
}

func (b *Bucket) checkReadable(key string) error {
	switch {
	case b.Peek(key) == nil:
		return fmt.Errorf("get %s: %w", key, env.ErrNotExist)
	case b.archived[key] != "":
		return fmt.Errorf("get %s: %w", key, env.ErrArchived)
	}
	return nil
}

// change stores or removes an object, and notifies the observers.
func (b *Bucket) change(node, key string, o env.Object) {
	c := Change{Key: key, Old: b.Peek(key), New: o.Data, Node: node}
	if c.Old == nil && c.New == nil {
		return
	}
	b.set(key, o)
	for _, observe := range b.observers {
		observe(c)
	}
}

func (b *Bucket) set(key string, o env.Object) {
	delete(b.archived, key)
	i, exists := slices.BinarySearch(b.keys, key)
	switch {
	case o.Data != nil && !exists:
		b.keys = slices.Insert(b.keys, i, key)
	case o.Data == nil && exists:
		b.keys = slices.Delete(b.keys, i, i+1)
	}
	if b.objects[key] = o; o.Data == nil {
		delete(b.objects, key)
	}
}

func (b *Bucket) entries(prefix string) (list []env.ObjectEntry) {
	for _, key := range b.Keys(prefix) {
		list = append(list, env.ObjectEntry{Key: key, Size: int64(len(b.Peek(key))),
			ArchiveClass: b.archived[key]})
	}
	return list
}

// tokenPrefix keeps callers from using a key as a token.
const tokenPrefix = "after:"

// pageOf selects a page from the sorted entries with the request's prefix.
func pageOf(entries []env.ObjectEntry, q env.ListRequest) (page env.ObjectPage) {
	last, isToken := strings.CutPrefix(q.Token, tokenPrefix)
	assert.That(q.Limit >= 1 && q.Limit <= 1000 && (isToken || q.Token == "") &&
		(q.Prefix == "" || strings.HasSuffix(q.Prefix, "/")), "a list request is valid")
	for _, e := range entries {
		if slash := strings.IndexByte(e.Key[len(q.Prefix):], '/'); q.Shallow && slash >= 0 {
			e = env.ObjectEntry{Key: e.Key[:len(q.Prefix)+slash+1]}
		}
		if e.Key <= last {
			continue
		}
		if len(page.Entries) == q.Limit {
			page.Next = tokenPrefix + last
			break
		}
		page.Entries, last = append(page.Entries, e), e.Key
	}
	return page
}
