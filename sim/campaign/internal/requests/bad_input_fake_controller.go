package requests

import (
	"encoding/binary"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/env"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
	"odradek/sim/server"
)

// A node's bootstrap address may have been taken over by an unrelated program. In some runs a new
// node's first bootstrap address returns invalid responses, and the node must try the next address.

// fakeControllerAddress is the address on which the fake controller listens.
const fakeControllerAddress env.Address = "fake-controller:9093"

// fakeController sends an invalid response to every request. It implements env.ConnHandler.
type fakeController struct{ draw chance.Stream }

// AddFakeController adds the fake controller if the run's shape has Traits.FakeController set.
func AddFakeController(r *harness.Run) {
	if !r.Shape.Traits.FakeController {
		return
	}
	handler := &fakeController{chance.New(r.Shape.Seed, "fake-controller")}
	r.World.AddClient("fake-controller", func(w *env.World) {
		options := env.Options{FrameBytesMax: 1 << 20, UnsentBytesMax: 1 << 20}
		if _, err := w.Network.Listen(fakeControllerAddress, options, handler); err != nil {
			r.World.Fail("fake-controller", err.Error())
		}
	})
}

// Opened implements env.ConnHandler.
func (f *fakeController) Opened(env.Conn) {}

// Closed implements env.ConnHandler.
func (f *fakeController) Closed(env.Conn, error) {}

// Received implements env.ConnHandler.
func (f *fakeController) Received(c env.Conn, frame *env.Frame) {
	defer frame.Release()
	key, version := binary.BigEndian.Uint16(frame.Payload), binary.BigEndian.Uint16(frame.Payload[2:])
	correlation := binary.BigEndian.Uint32(frame.Payload[4:])
	response := kmsg.RequestForKey(int16(key)).ResponseKind()
	response.SetVersion(int16(version))
	reply := binary.BigEndian.AppendUint32(nil, correlation)
	reply = response.AppendTo(append(reply, 0)) // no tagged fields in the header
	times := 1
	switch f.draw.Below(5) {
	case 0:
		reply[3]++ // wrong correlation ID
	case 1:
		reply = reply[:4]
	case 2:
		reply = reply[:len(reply)-1]
	case 3:
		reply = reply[:2]
	default:
		times = 2
	}
	whole := append(binary.BigEndian.AppendUint32(nil, uint32(len(reply))), reply...)
	for range times {
		c.Send([]env.Chunk{{Bytes: whole}})
	}
}

// ConfigureFakeController puts the fake controller first in the bootstrap list, in runs that have
// one.
func ConfigureFakeController(s *shape.Shape, c *server.Config) {
	if s.Traits.FakeController {
		c.Misleading = fakeControllerAddress
	}
}
