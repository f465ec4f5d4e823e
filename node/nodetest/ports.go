package nodetest

import (
	"fmt"
	"runtime"
	"syscall"
)

// reservePort returns a loopback address that belongs to a node until releasePorts, even while the
// node is stopped. It binds a socket and never listens on it. The kernel then does not choose the
// port for any other socket, while SO_REUSEADDR lets the node listen on it.
func (n *network) reservePort(owner int32) (string, error) {
	syscall.ForkLock.RLock()
	fd, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM, 0)
	if err == nil {
		syscall.CloseOnExec(fd)
	}
	syscall.ForkLock.RUnlock()
	if err != nil {
		return "", err
	}
	n.sockets = append(n.sockets, fd)
	// On BSD, two sockets can share a port only if their addresses differ. The node listens on
	// 127.0.0.1, so bind the wildcard address there.
	local := &syscall.SockaddrInet4{}
	if runtime.GOOS == "linux" {
		local.Addr = [4]byte{127, 0, 0, 1}
	}
	if err := syscall.Bind(fd, local); err != nil {
		return "", err
	}
	if err := syscall.SetsockoptInt(fd, syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1); err != nil {
		return "", err
	}
	name, err := syscall.Getsockname(fd)
	if err != nil {
		return "", err
	}
	addr := fmt.Sprint("127.0.0.1:", name.(*syscall.SockaddrInet4).Port)
	if n.owners == nil {
		n.owners = map[string]int32{}
	}
	n.owners[addr] = owner
	return addr, nil
}

func (n *network) releasePorts() {
	for _, fd := range n.sockets {
		_ = syscall.Close(fd) // never connected, so an error does not matter
	}
}
