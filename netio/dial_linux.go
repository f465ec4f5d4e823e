//go:build !portable

package netio

import (
	"errors"

	"golang.org/x/sys/unix"

	"odradek/core/env"
)

// connector is the epoll registration of a non-blocking connect.
type connector struct {
	token   token
	watched bool
}

// connect starts connecting. If it returns nil, the shard calls a.finish with the result later.
func (a *attempt) connect(options *env.Options) (err error) {
	sa, family := sockaddr(a.at)
	a.fd, err = unix.Socket(family, unix.SOCK_STREAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	setBuffers(a.fd, options)
	if a.at.Addr().IsLoopback() {
		unpace(a.fd)
	}
	if err = unix.Connect(a.fd, sa); err != nil && !errors.Is(err, unix.EINPROGRESS) {
		return connectError(err)
	}
	a.token, err = a.dial.shard.poller.add(a.fd, eventWrite, a)
	a.watched = err == nil
	return err
}

// ready is called when the socket has connected or failed.
func (a *attempt) ready(uint32) {
	a.dial.shard.poller.remove(a.token, a.fd)
	a.watched = false
	if errno := pendingError(a.fd); errno != 0 {
		a.finish(causeOf(errno))
	} else {
		a.finish(nil)
	}
}

// close abandons the attempt.
func (a *attempt) close() {
	if a.watched {
		a.dial.shard.poller.unregister(a.token)
	}
	if a.fd >= 0 {
		closeSocket(a.fd)
	}
}
