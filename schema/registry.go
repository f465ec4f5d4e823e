package schema

import (
	"context"
	"errors"
)

// Registry is what encoders and decoders need of a schema registry. It is safe for concurrent use.
// Its errors wrap one of the errors below.
type Registry interface {
	// ByID returns the schema with an ID. The subject, which can be empty, selects the context.
	ByID(ctx context.Context, subject string, id int) (Version, error)
	// ByGUID returns the schema with a GUID.
	ByGUID(ctx context.Context, guid string) (Version, error)
	// ByVersion returns a version of a subject, or the Latest. A version with an explicit number can
	// be soft-deleted.
	ByVersion(ctx context.Context, subject string, version int) (Version, error)
	// Lookup returns the live version of a subject that has the definition.
	Lookup(ctx context.Context, subject string, d Definition, normalize bool) (Version, error)
	// Register adds the definition to a subject unless it is there, and returns its ID.
	Register(ctx context.Context, subject string, d Definition, normalize bool) (id int, err error)
}

// The classes of a Registry's errors. Only the first two say anything about a schema or a record.
var (
	// ErrNotFound means that the registry has no such subject, version or schema.
	ErrNotFound = errors.New("not found in the schema registry")
	// ErrRejected means that a schema is invalid or incompatible, or that the mode forbids a change.
	ErrRejected = errors.New("rejected by the schema registry")
	// ErrDenied means that authentication or authorization failed.
	ErrDenied = errors.New("the schema registry denied access")
	// ErrUnavailable means that no registry responded properly. A retry can succeed.
	ErrUnavailable = errors.New("the schema registry is unavailable")
)

// Outage reports whether err is a failure to use the registry. The record is not at fault.
func Outage(err error) bool { return errors.Is(err, ErrUnavailable) || errors.Is(err, ErrDenied) }
