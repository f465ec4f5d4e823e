package dial

import (
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
	"odradek/core/task"
)

// probeTimeout is the connect timeout of a probe.
const probeTimeout = time.Second

// Reachable reports whether an address accepts connections. It is checked before a voter is added,
// because an unreachable voter could stall the quorum.
func (d *Dialer) Reachable(t *task.Task, at env.Address) bool {
	conn, err := d.World.Network.Dial(t, at, env.Options{FrameBytesMax: 1, UnsentBytesMax: 1},
		SilentDoor{}, t.Now().Plus(probeTimeout))
	if err == nil {
		conn.Close()
	}
	return err == nil
}

// ControllerFeatures returns the feature levels that the controller at an address supports.
func (d *Dialer) ControllerFeatures(t *task.Task, at env.Address, id kafka.BrokerID) (
	[]record.Feature, error) {
	p := d.NewControllerPeer(at, "feature-check").Expect(d.ClusterID, id)
	defer p.Close()
	err := p.Connect(t, t.Now().Plus(probeTimeout))
	return p.Features(), err
}

// SilentDoor is an env.Door that discards all frames.
type SilentDoor struct{}

// Opened implements env.Door.
func (SilentDoor) Opened(env.Conn) {}

// Received implements env.Door.
//
//sim:unreached a broker sends nothing without a request
func (SilentDoor) Received(_ env.Conn, frame *env.Frame) { frame.Release() }

// Closed implements env.Door.
func (SilentDoor) Closed(env.Conn, error) {}
