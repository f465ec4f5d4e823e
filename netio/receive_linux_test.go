//go:build !portable

package netio

import (
	"encoding/binary"
	"testing"

	"golang.org/x/sys/unix"

	"odradek/core/env"
)

// counted is a door that counts the bytes of the frames that came in.
type counted struct{ bytes, frames int }

func (d *counted) Opened(env.Conn)        {}
func (d *counted) Closed(env.Conn, error) {}
func (d *counted) Received(_ env.Conn, frame *env.Frame) {
	d.bytes += len(frame.Payload)
	d.frames++
	frame.Release()
}

// A connection whose share of a turn ends within a large frame still reads that
// frame, and no other: else frames of several connections would come in by turns.
func TestATurnEndsBehindALargeFrame(t *testing.T) {
	s, err := newShard(&Node{count: 1}, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer s.release()
	var pipe [2]int // it takes more at once than a socket may
	if err := unix.Pipe2(pipe[:], unix.O_NONBLOCK|unix.O_CLOEXEC); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = unix.Close(pipe[1]) }()
	if _, err := unix.FcntlInt(uintptr(pipe[1]), unix.F_SETPIPE_SZ, 512<<10); err != nil {
		t.Fatal(err)
	}
	door := new(counted)
	c := &conn{shard: s, door: door, options: &env.Options{FrameBytesMax: 1 << 20}, fd: pipe[0]}
	if err := s.open(c); err != nil {
		t.Fatal(err)
	}
	// The first frame is longer than a turn's share, and both are there.
	const first, second = readBytesPerTurnMax + 32<<10, 20 << 10
	stream := make([]byte, 4+first+4+second)
	binary.BigEndian.PutUint32(stream, first)
	binary.BigEndian.PutUint32(stream[4+first:], second)
	if n, err := unix.Write(pipe[1], stream); err != nil || n != len(stream) {
		t.Fatalf("the pipe takes %d bytes of %d: %v", n, len(stream), err)
	}
	for turn, want := range []int{first, first + second} {
		s.workLeft = workPerTurnMax
		c.readable(eventRead)
		if door.bytes != want {
			t.Errorf("%d bytes of frames after turn %d, want %d", door.bytes, turn+1, want)
		}
	}
	c.end(env.ErrClosed)
}
