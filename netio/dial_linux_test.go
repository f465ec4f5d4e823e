package netio_test

import (
	"errors"
	"net"
	"strconv"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

// The listener's accept queue is full, so the kernel ignores the dial. Both the deadline and
// cancelling the task must end the wait.
func TestDialToUnresponsiveListener(t *testing.T) {
	address, err := unresponsiveListener(t)
	if err != nil {
		t.Skipf("no listener that does not answer: %v", err)
	}
	runOnNode(t, func(tk *task.Task, w *env.World) {
		before := sockets(t)
		deadline := tk.Now().Plus(20 * time.Millisecond)
		_, err := w.Network.Dial(tk, address, highLimits(), new(funcHandler), deadline)
		if !errors.Is(err, env.ErrTimedOut) {
			t.Errorf("dial returned %v", err)
		}
		h := tk.Loop().Spawn("cancelled", func(tk *task.Task) {
			_, err := w.Network.Dial(tk, address, highLimits(), new(funcHandler), kafka.Never)
			t.Errorf("a cancelled dial returned %v", err)
		})
		tk.Yield()
		h.Cancel()
		tk.Yield()
		if after := sockets(t); after > before {
			t.Errorf("%d sockets before, %d after", before, after)
		}
	})
}

// unresponsiveListener opens a listener whose accept queue is full.
func unresponsiveListener(t *testing.T) (env.Address, error) {
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return "", err
	}
	t.Cleanup(func() { _ = unix.Close(fd) })
	at := &unix.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}}
	if err := errors.Join(unix.Bind(fd, at), unix.Listen(fd, 0)); err != nil {
		return "", err
	}
	name, err := unix.Getsockname(fd)
	if err != nil {
		return "", err
	}
	port := name.(*unix.SockaddrInet4).Port
	for range 4 {
		c, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0)
		if err != nil {
			return "", err
		}
		t.Cleanup(func() { _ = unix.Close(c) })
		err = unix.Connect(c, &unix.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}, Port: port})
		if err != nil && !errors.Is(err, unix.EINPROGRESS) {
			return "", err
		}
	}
	return env.Address(net.JoinHostPort("127.0.0.1", strconv.Itoa(port))), nil
}
