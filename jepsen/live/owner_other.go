//go:build !linux

package live

import (
	"errors"
	"net"
)

// checkOwners fails, because finding a socket's process needs sock_diag(7).
func checkOwners() error {
	return errors.New("network partitions between broker processes require Linux; " +
		"use `odradek sim run` to simulate them")
}

// ownerOf is not reached, because checkOwners fails.
func ownerOf(net.Conn, []int) int { return 0 }
