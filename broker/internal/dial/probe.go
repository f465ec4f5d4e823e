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
		SilentHandler{}, t.Now().Plus(probeTimeout))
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

// SilentHandler is an env.ConnHandler that discards all frames.
type SilentHandler struct{}

// Opened implements env.ConnHandler.
func (SilentHandler) Opened(env.Conn) {}

// Received implements env.ConnHandler.
//
//sim:unreached a broker sends nothing without a request
func (SilentHandler) Received(_ env.Conn, frame *env.Frame) { frame.Release() }

// Closed implements env.ConnHandler.
func (SilentHandler) Closed(env.Conn, error) {}
