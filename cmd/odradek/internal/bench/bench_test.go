package bench

import (
	"encoding/binary"
	"os"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/env"
)

// A commit that is sent says what kmsg reads of it, and only an answer that acknowledges all
// of it counts, also when one like it was seen before.
func TestACommitterBelievesNoAnswer(t *testing.T) {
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
	good.Topics = []kmsg.OffsetCommitResponseTopic{{Topic: benchTopic,
		Partitions: make([]kmsg.OffsetCommitResponseTopicPartition, 3)}}
	answer := func(number byte) []byte { return good.AppendTo([]byte{0, 0, 0, number, 0}) }
	for range 2 {
		if err := c.answered(answer(2)); err != nil {
			t.Errorf("an acknowledgement: %v", err)
		}
	}
	if err := c.answered(answer(1)); err == nil {
		t.Error("an answer to another commit was taken")
	}
	refused := &good.Topics[0].Partitions[2]
	refused.Partition, refused.ErrorCode = 2, kerr.NotCoordinator.Code
	if err := c.answered(answer(2)); err == nil || !strings.Contains(err.Error(), "partition 2") {
		t.Errorf("an error was taken for an acknowledgement: %v", err)
	}
	good.Topics[0].Partitions = good.Topics[0].Partitions[:2]
	if err := c.answered(answer(2)); err == nil {
		t.Error("an answer about two of three partitions was taken")
	}
}

// sentFrames is a connection that keeps the last frame.
type sentFrames struct {
	env.Conn
	last []byte
}

func (s *sentFrames) Send(chunks []env.Chunk) { s.last = append(s.last[:0], chunks[0].Bytes...) }

// A batch takes as much room as it may, and always has a record.
func TestBenchBatch(t *testing.T) {
	for _, c := range []struct{ batch, value, records int }{
		{10, 100, 1}, {1000, 100, 8}, {1 << 20, 1024, 1014}} {
		built, records := benchBatch(c.batch, c.value)
		if records != int64(c.records) || c.batch > 10 && len(built) > c.batch {
			t.Errorf("%d records in %d bytes for %+v", records, len(built), c)
		}
	}
}

// What is read back has to be the newest of its key, once, and of all keys.
func TestWhatACompactedLogMustHave(t *testing.T) {
	record := func(key uint64, number uint32) *kgo.Record {
		return &kgo.Record{Key: binary.BigEndian.AppendUint64(nil, key),
			Value: binary.BigEndian.AppendUint32(nil, number)}
	}
	l := &keyedLog{newest: []uint32{7, 9}}
	if err := l.see(record(0, 3)); err == nil {
		t.Error("an older value is taken for the newest")
	}
	if err := l.see(record(0, 7)); err != nil {
		t.Error(err)
	}
	if err := l.see(record(0, 7)); err == nil {
		t.Error("a key may be there twice")
	}
	if err := l.missing(); err == nil {
		t.Error("a lost key is not missed")
	}
	if err := l.see(record(1, 9)); err != nil || l.missing() != nil {
		t.Error(err, l.missing())
	}
}

func TestUsageOfAProcess(t *testing.T) {
	u, err := usageOf(os.Getpid())
	if err != nil || u.memory < 1<<20 {
		t.Errorf("%+v, %v", u, err)
	}
	ticks, err := ticksOf("17 (a) b) S 1 2 3 4 5 6 7 8 9 10 230 45 0 0 20")
	if err != nil || ticks != 275 {
		t.Errorf("%d ticks, %v", ticks, err)
	}
	if _, err := ticksOf("17 (a) S 1"); err == nil {
		t.Error("half a line is believed")
	}
}
