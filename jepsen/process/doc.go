// Package process runs and measures long-lived child processes, such as servers under test.
//
// A [Process] captures the child's output, waits until the child is ready, stops it and reports how
// it exited. A [Child] also controls everything that the command starts. procfs.go reads the
// resources that a process uses.
//
// A child is always reaped, and on Linux it does not outlive its parent. For a command that simply
// runs to completion, use os/exec.
//
// Read process.go first.
package process
