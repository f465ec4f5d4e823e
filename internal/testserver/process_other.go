//go:build !linux

package testserver

import "syscall"

// quitWithParent does nothing: only Linux has a parent-death signal.
func quitWithParent(*syscall.SysProcAttr) {}

// children returns nothing. PostgreSQL's backends exit by themselves soon after their parent.
func children(int) []int { return nil }
