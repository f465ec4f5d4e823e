package bench

import (
	"encoding/binary"
	"math"
	"os"
	"runtime"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/env"
)

// A request that is patched in place decodes correctly. A response is accepted only if it
// acknowledges every partition, even if a similar response is cached.
func TestCommitterValidatesResponses(t *testing.T) {
	bench := &commitBench{partitions: 3}
	c := newCommitter(bench.request(7))
	sent := &sentFrames{}
	c.conn = sent
	c.commit()
	c.commit()
	request := kmsg.NewPtrOffsetCommitRequest()
	request.Version = commitVersion
	const header = 4 + 2 + 2 + 4 + 2 + len("odradek") + 1
	if err := request.ReadFrom(sent.last[header:]); err != nil {
		t.Fatal(err)
	}
	for i, p := range request.Topics[0].Partitions {
		if request.Group != bench.group(7) || p.Partition != int32(i) || p.Offset != 2 {
			t.Errorf("sent %+v", request)
		}
	}
	good := kmsg.NewOffsetCommitResponse()
	good.Version = commitVersion
	good.Topics = []kmsg.OffsetCommitResponseTopic{{Topic: commitsTopic,
		Partitions: make([]kmsg.OffsetCommitResponseTopicPartition, 3)}}
	frame := func(number byte) []byte { return good.AppendTo([]byte{0, 0, 0, number, 0}) }
	for range 2 {
		if err := c.handleResponse(frame(2)); err != nil {
			t.Errorf("rejected a valid response: %v", err)
		}
	}
	if err := c.handleResponse(frame(1)); err == nil {
		t.Error("accepted a response with the wrong correlation ID")
	}
	rejected := &good.Topics[0].Partitions[2]
	rejected.Partition, rejected.ErrorCode = 2, kerr.NotCoordinator.Code
	if err := c.handleResponse(frame(2)); err == nil || !strings.Contains(err.Error(), "partition 2") {
		t.Errorf("got %v, want the error of partition 2", err)
	}
	good.Topics[0].Partitions = good.Topics[0].Partitions[:2]
	if err := c.handleResponse(frame(2)); err == nil {
		t.Error("accepted a response for two of three partitions")
	}
}

// sentFrames is a connection that keeps the last frame.
type sentFrames struct {
	env.Conn
	last []byte
}

func (s *sentFrames) Send(chunks []env.Chunk) { s.last = append(s.last[:0], chunks[0].Bytes...) }

// A compacted log must contain exactly the latest value of every key.
func TestCompactedLogVerification(t *testing.T) {
	record := func(key uint64, number uint32) *kgo.Record {
		return &kgo.Record{Key: binary.BigEndian.AppendUint64(nil, key),
			Value: binary.BigEndian.AppendUint32(nil, number)}
	}
	l := &keyedLog{newest: []uint32{7, 9}}
	if err := l.verify(record(0, 3)); err == nil {
		t.Error("accepted a stale value")
	}
	if err := l.verify(record(0, 7)); err != nil {
		t.Error(err)
	}
	if err := l.verify(record(0, 7)); err == nil {
		t.Error("accepted a duplicate key")
	}
	if err := l.missing(); err == nil {
		t.Error("did not detect a missing key")
	}
	if err := l.verify(record(1, 9)); err != nil || l.missing() != nil {
		t.Error(err, l.missing())
	}
}

func TestUsageOfAProcess(t *testing.T) {
	u, err := usageOf(os.Getpid())
	if linux := runtime.GOOS == "linux"; (err == nil) != linux || linux && u.memory < 1<<20 {
		t.Errorf("%+v, %v", u, err)
	}
	if _, err := usageOf(math.MaxInt32); err == nil {
		t.Error("accepted a process that does not exist")
	}
}
