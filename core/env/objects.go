package env

import (
	"errors"
	"time"

	"odradek/core/kafka"
	"odradek/core/task"
)

// Object store errors. Every implementation wraps one of these or ErrNotExist. Except after
// ErrUnavailable, the failed call had no effect.
var (
	// ErrConflict means that the condition of a Put does not hold.
	ErrConflict = errors.New("the object was changed concurrently")
	// ErrDenied means that the store rejects the request until an operator acts: the credentials are
	// invalid, the bucket does not exist, or the store does not support the request.
	ErrDenied = errors.New("the object store rejected the request")
	// ErrThrottled means that the store is overloaded or full.
	ErrThrottled = errors.New("the object store is overloaded or full")
	// ErrUnavailable means that the request failed or timed out. The outcome of a Put or Delete is
	// unknown, and it may still take effect later.
	ErrUnavailable = errors.New("the object store is unavailable")
	// ErrTooLarge means that an object exceeds GetRequest.BytesMax.
	ErrTooLarge = errors.New("the object is too large")
)

// ErrArchived means that an object is in an archive class, from which an operator must retrieve it.
// It wraps ErrDenied.
const ErrArchived = denial("the object is archived")

// denial is a reason for ErrDenied.
type denial string

func (d denial) Error() string { return ErrDenied.Error() + ": " + string(d) }
func (denial) Unwrap() error   { return ErrDenied }

// ObjectStore is a bucket, or a prefix of one. Keys are slash-separated, and no key is the parent
// of another.
//
// A Put is atomic, and durable when it succeeds. Get and conditions see the latest write, whereas
// List may be stale. Calls return by their deadline and do not retry. After an error or the task's
// cancellation the store may still access the request's buffer, so the caller must not reuse it.
type ObjectStore interface {
	// Put creates or replaces an object, and returns its new version.
	Put(t *task.Task, q PutRequest) (ObjectVersion, error)
	// Get returns a whole object. The caller must verify the data.
	Get(t *task.Task, q GetRequest) (Object, error)
	// List returns keys in ascending byte order within a page. Some servers do not keep that order
	// across pages, repeat a subdirectory, or list one that has no objects left.
	List(t *task.Task, q ListRequest) (ObjectPage, error)
	// Delete removes an object. It succeeds if the object does not exist.
	Delete(t *task.Task, q DeleteRequest) error
}

// RangeReader is an optional interface of an ObjectStore.
type RangeReader interface {
	// GetRange returns the bytes of a range that an object has, which may be none. The caller must
	// verify the data.
	GetRange(t *task.Task, q RangeRequest) (ObjectRange, error)
}

// RangeRequest is the argument of RangeReader.GetRange.
type RangeRequest struct {
	Key string
	// Offset is not negative, and Length is positive.
	Offset, Length int64
	// Buffer, Deadline and IdleTimeout are as in a GetRequest.
	Buffer      []byte
	Deadline    kafka.Instant
	IdleTimeout time.Duration
}

// ObjectRange is the result of RangeReader.GetRange.
type ObjectRange struct {
	Data []byte
	// Size is that of the whole object. If Data is empty, it is only known to be at most the offset.
	Size int64
}

// ObjectVersion identifies the contents of an object, as an ETag does. It is never empty. Two
// writes of the same bytes may have the same version.
type ObjectVersion string

// PutRequest is the argument of ObjectStore.Put.
type PutRequest struct {
	Key  string
	Data []byte
	// IfAbsent requires that the object does not exist. IfVersion, unless empty, requires that it
	// exists with that version. Otherwise Put fails with ErrConflict.
	IfAbsent  bool
	IfVersion ObjectVersion
	Deadline  kafka.Instant
	// IdleTimeout is as in a GetRequest.
	IdleTimeout time.Duration
}

// GetRequest is the argument of ObjectStore.Get.
type GetRequest struct {
	Key string
	// BytesMax is the size above which Get fails with ErrTooLarge.
	BytesMax int64
	// Buffer is used for Object.Data if its capacity suffices. It may be nil.
	Buffer   []byte
	Deadline kafka.Instant
	// IdleTimeout, unless 0, lets a transfer continue past Deadline until it has made no progress for
	// this long.
	IdleTimeout time.Duration
}

// Object is the result of ObjectStore.Get.
type Object struct {
	Data    []byte
	Version ObjectVersion
}

// ListRequest is the argument of ObjectStore.List.
type ListRequest struct {
	// Prefix is empty or ends with a slash.
	Prefix string
	// Shallow lists all keys with another slash after Prefix as one entry for each subdirectory,
	// whose key ends with that slash.
	Shallow bool
	// Token is empty, or the Next of the previous page.
	Token string
	// Limit is the maximum number of entries, from 1 to 1000.
	Limit    int
	Deadline kafka.Instant
}

// ObjectPage is the result of ObjectStore.List.
type ObjectPage struct {
	Entries []ObjectEntry
	// Next is empty on the last page. Other pages may have fewer entries than the limit.
	Next string
}

// ObjectEntry is a listed object or subdirectory.
type ObjectEntry struct {
	// Key includes ListRequest.Prefix.
	Key  string
	Size int64
	// ArchiveClass names the storage class, if the object cannot be read until it is retrieved.
	ArchiveClass string
}

// DeleteRequest is the argument of ObjectStore.Delete.
type DeleteRequest struct {
	Key      string
	Deadline kafka.Instant
}
