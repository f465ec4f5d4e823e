//go:build !linux

package simulator

// limit does nothing: only Linux can set another process's resource limits. GOMEMLIMIT remains as a
// soft limit.
func limit(int) error { return nil }
