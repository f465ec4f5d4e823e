//go:build !linux

package process

import (
	"os/exec"
	"syscall"
)

// setOrphanSignal does nothing: only Linux has a parent-death signal.
func setOrphanSignal(*exec.Cmd, syscall.Signal) {}
