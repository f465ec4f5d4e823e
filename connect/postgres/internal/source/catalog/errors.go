package catalog

import (
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5/pgconn"
)

// SQLSTATE codes.
const (
	InsufficientPrivilege = "42501"
	UndefinedTable        = "42P01"
	TooManyConnections    = "53300"
	LimitExceeded         = "53400"
	LockNotAvailable      = "55P03"

	readOnlyTransaction = "25006"
	undefinedObject     = "42704"
	duplicateObject     = "42710"
)

// Code returns the SQLSTATE of a server error, or else an empty string.
func Code(err error) string {
	if cause, ok := errors.AsType[*pgconn.PgError](err); ok {
		return cause.Code
	}
	return ""
}

// Advise adds a remedy to a server error with the given SQLSTATE.
func Advise(err error, code, remedy string) error {
	if Code(err) == code {
		return fmt.Errorf("%w; %s", err, remedy)
	}
	return err
}
