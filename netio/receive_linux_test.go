//go:build !portable

package netio

import (
	"encoding/binary"
	"testing"

	"golang.org/x/sys/unix"

	"odradek/core/env"
)

// countingHandler counts the received frames and their bytes.
type countingHandler struct{ bytes, frames int }

func (d *countingHandler) Opened(env.Conn)        {}
func (d *countingHandler) Closed(env.Conn, error) {}
func (d *countingHandler) Received(_ env.Conn, frame *env.Frame) {
	d.bytes += len(frame.Payload)
	d.frames++
	frame.Release()
}

// If a connection's budget runs out within a large frame, it finishes that frame but reads no
// other. Otherwise large frames of several connections would interleave.
func TestTurnFinishesLargeFrame(t *testing.T) {
	s, err := newShard(&Node{count: 1}, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer s.release()
	var pipe [2]int // a pipe can buffer more than a socket
	if err := unix.Pipe2(pipe[:], unix.O_NONBLOCK|unix.O_CLOEXEC); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = unix.Close(pipe[1]) }()
	if _, err := unix.FcntlInt(uintptr(pipe[1]), unix.F_SETPIPE_SZ, 512<<10); err != nil {
		t.Fatal(err)
	}
	handler := new(countingHandler)
	c := &conn{shard: s, handler: handler, options: &env.Options{FrameBytesMax: 1 << 20}, fd: pipe[0]}
	if err := s.open(c); err != nil {
		t.Fatal(err)
	}
	// The first frame exceeds a turn's budget. Both are buffered before the first read.
	const first, second = readBytesPerTurnMax + 32<<10, 20 << 10
	stream := make([]byte, 4+first+4+second)
	binary.BigEndian.PutUint32(stream, first)
	binary.BigEndian.PutUint32(stream[4+first:], second)
	if n, err := unix.Write(pipe[1], stream); err != nil || n != len(stream) {
		t.Fatalf("the pipe takes %d bytes of %d: %v", n, len(stream), err)
	}
	for turn, want := range []int{first, first + second} {
		c.readable(eventRead)
		if handler.bytes != want {
			t.Errorf("%d bytes of frames after turn %d, want %d", handler.bytes, turn+1, want)
		}
	}
	c.end(env.ErrClosed)
}
