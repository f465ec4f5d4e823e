//go:build !linux

package console

// limitChild does nothing: only Linux can set another process's resource limits. GOMEMLIMIT remains
// as a soft limit.
func limitChild(int) error { return nil }
