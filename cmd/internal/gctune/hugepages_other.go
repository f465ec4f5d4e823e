//go:build !linux

package gctune

// adviseHugePages does nothing: transparent huge pages are specific to Linux.
func adviseHugePages(int) {}
