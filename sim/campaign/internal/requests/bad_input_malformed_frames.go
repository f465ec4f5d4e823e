package requests

import (
	"encoding/binary"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/task"
	"odradek/sim/campaign/internal/clients"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
	"odradek/sim/client"
)

// The code in bad_input_*.go sends simulated brokers malformed frames, oversized requests, invalid
// UTF-8, invalid inter-node requests and invalid controller responses. A broker must reject them
// without affecting other clients.

// frameFuzzer sends garbage, truncated frames and huge length prefixes, and sends requests without
// reading responses. Only the effect on other clients is checked.
type frameFuzzer struct{ *harness.Actor }

// NewFrameFuzzer returns the role of a client that sends malformed frames or stops reading.
func NewFrameFuzzer(a *harness.Actor) harness.Role {
	a.ExpectsDelays = true
	return &frameFuzzer{a}
}

// Step opens a connection, misbehaves on it and closes it.
func (f *frameFuzzer) Step(t *task.Task, op *chance.Stream) {
	options := f.Options()
	options.Complain = func(string) {} // the response to garbage need not parse
	conn, err := client.Dial(t, options, f.DrawBroker(op), t.Now().Plus(client.DialTimeout))
	if err != nil {
		return
	}
	switch op.Below(5) {
	case 0:
		conn.SendRaw(garbage(op, 1+int(op.Below(300))))
	case 1:
		conn.SendRaw(binary.BigEndian.AppendUint32(nil, uint32(1<<31-1-op.Below(1<<20))))
	case 2:
		frame := kmsg.NewRequestFormatter().AppendRequest(nil, f.drawRequest(op), 1)
		conn.SendRaw(frame[:op.Below(uint64(len(frame)))])
	case 3:
		frame := kmsg.NewRequestFormatter().AppendRequest(nil, f.drawRequest(op), 1)
		for range 1 + op.Below(4) {
			frame[4+op.Below(uint64(len(frame)-4))] ^= byte(1 << op.Below(8))
		}
		conn.SendRaw(frame)
	default:
		f.neverRead(op, conn)
	}
	t.Sleep(time.Duration(op.Below(uint64(200 * time.Millisecond))))
	conn.Close()
}

// neverRead sends many requests with large responses and reads none.
func (f *frameFuzzer) neverRead(op *chance.Stream, conn *client.Conn) {
	conn.Pause(true)
	usable := f.Run.Ledger.Usable()
	for range 1 + op.Below(30) {
		request := kmsg.NewPtrFetchRequest()
		request.SetVersion(clients.FetchVersionMax)
		request.MaxBytes, request.SessionEpoch = 50<<20, -1
		for _, target := range usable {
			clients.AddFetch(request, &clients.Cursor{Topic: target}, 1<<20)
		}
		conn.Send(request, true)
	}
}

// garbage returns a frame of random bytes with a correct length.
func garbage(op *chance.Stream, size int) []byte {
	p := binary.BigEndian.AppendUint32(nil, uint32(size))
	for range size {
		p = append(p, byte(op.Uint64()))
	}
	return p
}

// drawRequest returns a read-only request, because the caller may flip bits in it. A write with a
// flipped bit would have an unpredictable effect.
func (f *frameFuzzer) drawRequest(op *chance.Stream) kmsg.Request {
	if op.OneIn(2) {
		request := kmsg.NewPtrMetadataRequest()
		request.SetVersion(harness.DrawVersion(op, 4, 13))
		return request
	}
	request := kmsg.NewPtrFetchRequest()
	request.SetVersion(harness.DrawVersion(op, clients.FetchVersionMin, clients.FetchVersionMax))
	for _, target := range f.Run.Ledger.Usable() {
		clients.AddFetch(request, &clients.Cursor{Topic: target}, 1000)
	}
	return request
}
