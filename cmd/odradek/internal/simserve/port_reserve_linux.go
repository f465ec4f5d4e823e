package simserve

import (
	"context"
	"net"
	"syscall"
)

// reservation is a socket that is bound but never listens. Linux lets another socket bind the same
// port only while both have SO_REUSEADDR, and does not choose it as a free port.
type reservation int

func reserveSocket(number int) (r reservation, bound int, err error) {
	fd, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		return 0, 0, err
	}
	r = reservation(fd)
	r.setReuse(1) // an earlier run may have left connections in TIME_WAIT
	err = syscall.Bind(fd, &syscall.SockaddrInet4{Port: number, Addr: [4]byte{127, 0, 0, 1}})
	r.setReuse(0)
	var name syscall.Sockaddr
	if err == nil {
		name, err = syscall.Getsockname(fd)
	}
	if err != nil {
		r.release()
		return 0, 0, err
	}
	return r, name.(*syscall.SockaddrInet4).Port, nil
}

func (r reservation) listen(address string) (net.Listener, error) {
	r.setReuse(1)
	defer r.setReuse(0)
	var config net.ListenConfig
	config.SetMultipathTCP(false) // stopListening relies on the behaviour of plain TCP
	return config.Listen(context.Background(), "tcp4", address)
}

func (r reservation) setReuse(value int) {
	// This fails only for an invalid descriptor.
	_ = syscall.SetsockoptInt(int(r), syscall.SOL_SOCKET, syscall.SO_REUSEADDR, value)
}

func (r reservation) release() { syscall.Close(int(r)) }

// stopListening shuts the socket down before closing it, because a child process has a copy of the
// descriptor between fork and exec.
func stopListening(l *net.TCPListener) {
	if raw, err := l.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { _ = syscall.Shutdown(int(fd), syscall.SHUT_RDWR) })
	}
	l.Close()
}
