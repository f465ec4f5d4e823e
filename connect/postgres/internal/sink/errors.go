package sink

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
)

// recordError is a failure that a record's contents cause.
type recordError struct{ error }

func badRecord(format string, arguments ...any) error {
	return recordError{fmt.Errorf(format, arguments...)}
}

// causedByRecord reports whether err is due to bad data, which errors.tolerance may skip. A fault
// of the database or its setup must never cause a record to be skipped.
func causedByRecord(err error) bool {
	const dataException, constraint, viewCheck, limit, raised = "22", "23", "44", "54", "P0001"
	const duplicateColumn = "42701" // also returned for a field named like a system column
	_, bad := errors.AsType[recordError](err)
	return bad || hasState(err, dataException, constraint, viewCheck, limit, raised, duplicateColumn)
}

// hasState reports whether the server returned an SQLSTATE with one of the prefixes.
func hasState(err error, prefixes ...string) bool {
	e, ok := errors.AsType[*pgconn.PgError](err)
	return ok && slices.ContainsFunc(prefixes, func(prefix string) bool {
		return strings.HasPrefix(e.Code, prefix)
	})
}
