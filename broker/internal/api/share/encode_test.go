package share

import (
	"bytes"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/sharepartition"
	"odradek/core/wire"
)

// TestEncodingMatchesKmsg checks that kmsg decodes each response and re-encodes the same frame.
func TestEncodingMatchesKmsg(t *testing.T) {
	for _, h := range []wire.RequestHeader{
		{Key: wire.KeyShareFetch, Version: 1}, {Key: wire.KeyShareFetch, Version: 2},
		{Key: wire.KeyShareAcknowledge, Version: 1}, {Key: wire.KeyShareAcknowledge, Version: 2},
	} {
		p := response{header: &h, lockMillis: 30_000,
			endpoints: []wire.NodeEndpoint{{NodeID: 2, Host: "b", Port: 1}, {NodeID: 3, Rack: "r"}},
			rows: []row{
				{id: partitionID(kafka.TopicID{1}, 0), leader: wire.CurrentLeader{LeaderID: 2}},
				{id: partitionID(kafka.TopicID{1}, 1), ack: sharepartition.Result{Code: 121, Message: "m"}},
				{id: partitionID(kafka.TopicID{2}, 0)},
			}}
		for i := 1; p.isFetch() && i < len(p.rows); i++ {
			p.rows[i].records = env.Chunk{Length: int64(100 * i)}
			p.rows[i].acquired = make([]sharepartition.Range, i)
		}
		var frame []byte
		for _, c := range p.appendChunks(nil, p.encode(nil)) {
			frame = append(append(frame, c.Bytes...), bytes.Repeat([]byte{0xff}, int(c.Length))...)
		}
		p.setThrottle(frame, 7)
		decoded := kmsg.ResponseForKey(h.Key)
		decoded.SetVersion(h.Version)
		err := decoded.ReadFrom(frame[p.throttleAt:])
		throttle, _ := decoded.(kmsg.ThrottleResponse).Throttle()
		if again := wire.AppendKmsgResponse(nil, decoded, h.Version, 0); err != nil || throttle != 7 ||
			!bytes.Equal(frame, again) {
			t.Errorf("key %d v%d: error %v\n got %x\nwant %x", h.Key, h.Version, err, frame, again)
		}
	}
}
