package nodetest_test

import (
	"fmt"
	"os"
	"runtime"
	"slices"
	"testing"
)

// recorder is the part of testing.TB that nodetest uses, for examples and for expected failures.
type recorder struct {
	testing.TB
	output   string
	cleanups []func()
}

// record runs body like a test, and returns its output.
func record(body func(testing.TB)) string {
	r, done := &recorder{}, make(chan struct{})
	go func() { defer close(done); body(r) }()
	<-done
	for _, cleanup := range slices.Backward(r.cleanups) {
		cleanup()
	}
	return r.output
}

func withT(body func(testing.TB)) { fmt.Print(record(body)) }

func (r *recorder) Helper()                           {}
func (r *recorder) Failed() bool                      { return r.output != "" }
func (r *recorder) Cleanup(fn func())                 { r.cleanups = append(r.cleanups, fn) }
func (r *recorder) Logf(format string, args ...any)   { r.output += fmt.Sprintf(format, args...) }
func (r *recorder) Errorf(format string, args ...any) { r.Logf(format, args...) }
func (r *recorder) Fatalf(format string, args ...any) { r.Logf(format, args...); runtime.Goexit() }

func (r *recorder) TempDir() string {
	dir, err := os.MkdirTemp("", "nodetest")
	if err != nil {
		r.Fatalf("%v", err)
	}
	r.Cleanup(func() { os.RemoveAll(dir) })
	return dir
}
