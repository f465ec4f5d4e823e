//go:build !portable

package netio

import (
	"encoding/binary"
	"errors"
	"testing"

	"golang.org/x/sys/unix"

	"odradek/core/env"
)

// keeping is a door that releases nothing.
type keeping struct {
	frames []*env.Frame
	causes []error
}

func (d *keeping) Opened(env.Conn)                       {}
func (d *keeping) Received(_ env.Conn, frame *env.Frame) { d.frames = append(d.frames, frame) }
func (d *keeping) Closed(_ env.Conn, cause error)        { d.causes = append(d.causes, cause) }

// connected opens a connection of the shard and returns the peer's socket.
func connected(t *testing.T, s *Shard, door env.Door, options *env.Options) (c *conn, peer int) {
	t.Helper()
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_NONBLOCK, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = unix.Close(pair[1]) })
	c = &conn{shard: s, door: door, options: options, fd: pair[0]}
	if err := s.open(c); err != nil {
		t.Fatal(err)
	}
	return c, pair[1]
}

// One connection has requests that wait for ever and fill the room; others wait for
// that. When nothing has been released for a while, it is the one to go.
func TestWhoHoldsWhatOthersWaitForIsEnded(t *testing.T) {
	s, err := newShard(&Node{count: 1}, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer s.release()
	door := new(keeping)
	options := &env.Options{FrameBytesMax: 1 << 20, BufferedBytesMax: 1 << 10}
	hoarder, hoards := connected(t, s, door, options)
	modest, asks := connected(t, s, door, options)
	send := func(c *conn, peer, size int) {
		frame := binary.BigEndian.AppendUint32(nil, uint32(size))
		if _, err := unix.Write(peer, append(frame, make([]byte, size)...)); err != nil {
			t.Fatal(err)
		}
		s.workLeft = workPerTurnMax
		c.readable(eventRead)
	}
	send(modest, asks, 100)
	send(hoarder, hoards, 2<<10)
	send(modest, asks, 100)
	if len(door.frames) != 2 || !modest.waitsForRoom {
		t.Fatalf("%d frames came in, and there is room for 2", len(door.frames))
	}
	door.frames[0].Release()
	s.makeRoom()
	if hoarder.state == connEnded {
		t.Fatal("ended although a request was answered meanwhile")
	}
	s.makeRoom()
	s.notifyAllClosed()
	if len(door.causes) != 1 || !errors.Is(door.causes[0], errHeldRoom) {
		t.Fatalf("ended were: %v", door.causes)
	}
	door.frames[1].Release() // as its owner does when it hears of the end
	s.resumeWaiting()
	modest.readable(eventRead)
	if len(door.frames) != 3 || s.bufferedBytes != 100 || modest.holds() != 100 {
		t.Errorf("%d frames came in, %d bytes are held", len(door.frames), s.bufferedBytes)
	}
	modest.end(env.ErrClosed)
}
