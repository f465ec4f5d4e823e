package suite

import "errors"

// T is the part of a test that reports failures. Both [testing.TB] and rapid's T implement it.
type T interface {
	Helper()
	Fatalf(format string, args ...any)
}

// NoError stops the test if any of the errors is not nil.
func NoError(t T, errs ...error) {
	if err := errors.Join(errs...); err != nil {
		t.Helper()
		t.Fatalf("%v", err)
	}
}

// Must returns value, or panics if err is not nil.
func Must[V any](value V, err error) V {
	MustSucceed(err)
	return value
}

// MustSucceed panics if err is not nil. Prefer [NoError] on the test's own goroutine.
func MustSucceed(err error) {
	if err != nil {
		panic(err)
	}
}
