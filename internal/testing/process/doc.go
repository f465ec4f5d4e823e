// Package process runs a long-lived child process, such as a server under test. It captures the
// child's output, waits until the child is ready, stops it and reports how it exited.
//
// A child is always reaped, and on Linux it does not outlive its parent. For a command that simply
// runs to completion, use os/exec.
package process
