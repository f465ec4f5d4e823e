package dial

import (
	"time"

	"odradek/core/env"
	"odradek/core/task"
)

// probeTimeout is how long a node may take to let the leader in that wants to make it a voter.
const probeTimeout = time.Second

// Reachable reports whether a node lets this one in: a voter that nobody reaches keeps the quorum
// from deciding anything.
func (s *Dialer) Reachable(t *task.Task, at env.Address) bool {
	conn, err := s.World.Network.Dial(t, at, env.Options{FrameBytesMax: 1, UnsentBytesMax: 1},
		SilentDoor{}, t.Now().Plus(probeTimeout))
	if err == nil {
		conn.Close()
	}
	return err == nil
}

// SilentDoor takes nothing in.
type SilentDoor struct{}

// Opened implements env.Door.
func (SilentDoor) Opened(env.Conn) {}

// Received implements env.Door.
//
//sim:unreached a broker says nothing before it is asked
func (SilentDoor) Received(_ env.Conn, frame *env.Frame) { frame.Release() }

// Closed implements env.Door.
func (SilentDoor) Closed(env.Conn, error) {}
