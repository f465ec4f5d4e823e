//go:build !linux

package live

import "syscall"

// killWithParent returns no attributes, because the parent-death signal is specific to Linux.
func killWithParent() *syscall.SysProcAttr { return nil }
