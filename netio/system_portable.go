//go:build !linux || portable

package netio

import "golang.org/x/sys/unix"

// With the portable backend a shard is an ordinary goroutine, and its buffers use ordinary pages.

const (
	rawSystemCalls = false
	mapFlags       = unix.MAP_PRIVATE | unix.MAP_ANON
)

func adviseHugePages([]byte) {}

func dedicateThread(int) {}
