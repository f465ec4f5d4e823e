package broker

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/wire"
)

// As in Apache Kafka, an empty fetch returns slightly after max_wait, so that an equal client-side
// timeout expires first. A fetch with less than min_bytes returns on time, and new records wake a
// fetch immediately.
func TestEmptyFetchNeverReturnsEarly(t *testing.T) {
	const wait = time.Second
	// The constants late and later are the minimum and maximum delay of an empty response after
	// max_wait. In measurements, Kafka responded up to 3 ms late when idle, and later under load.
	const late, later = 3 * time.Millisecond, 10 * time.Millisecond
	for _, c := range []struct {
		name     string
		from     kafka.Offset
		minBytes int32
		// produceAfter is when a record is produced; 0 means never.
		produceAfter time.Duration
		min, max     time.Duration
	}{
		{"no records", 1, 1, 0, wait + late, wait + later},
		{"less than min_bytes", 0, 1 << 20, 0, wait, wait},
		{"record arrives", 1, 1, wait / 2, wait / 2, wait / 2},
		{"record arrives at the last moment", 1, 1, wait + time.Millisecond,
			wait + time.Millisecond, wait + time.Millisecond},
	} {
		t.Run(c.name, func(t *testing.T) {
			n := newTestNode(t, 1)
			writer, reader := n.connect(), n.connect()
			writer.receive(n.produce(9, 0))
			n.runUntilIdle()
			began := n.loop.Now()
			reader.receive(n.fetchWaiting(c.from, wait, c.minBytes))
			for reader.responses == 0 && n.loop.Now().Since(began) < 2*wait {
				if c.produceAfter > 0 && n.loop.Now().Since(began) >= c.produceAfter {
					writer.receive(n.produce(9, 0))
					c.produceAfter = 0
				}
				n.loop.Turn(n.loop.Now() + kafka.Instant(100*time.Microsecond))
			}
			took := n.loop.Now().Since(began)
			if slack := time.Millisecond; took < c.min || took > c.max+slack {
				t.Errorf("response after %v, want %v to %v", took, c.min, c.max+slack)
			}
		})
	}
}

// A record wakes waiting fetches in the turn that commits it, under any flush policy. Waking them
// in the next turn of the event loop could add a long delay.
func TestFetchWakesWhenARecordIsCommitted(t *testing.T) {
	for _, policy := range []string{config.FlushDurable, config.FlushBackground} {
		n := newTestNode(t, 1, config.Entry{Name: config.FlushPolicy, Value: policy})
		writer, reader := n.connect(), n.connect()
		// A log buffers small appends until the end of the turn, but not its first ones.
		const earlier = 10
		for range earlier {
			writer.receive(n.produce(9, 0))
		}
		n.runUntilIdle()
		hosted := n.firstPartitionOf(testTopic)
		end := hosted.HighWatermark()
		reader.receive(n.fetchWaiting(end, time.Minute, 1))
		n.runUntilIdle()
		writer.receive(n.produce(9, 0))
		for hosted.HighWatermark() == end {
			n.turn()
		}
		if reader.responses != 1 {
			t.Errorf("flush.policy=%s: the fetch still waits after the commit", policy)
		}
	}
}

// fetchWaiting encodes a long poll of partition 0.
func (n *testNode) fetchWaiting(from kafka.Offset, wait time.Duration, minBytes int32) []byte {
	q := kmsg.NewPtrFetchRequest()
	frame := n.fetch(0, from)
	q.Version = 13
	if err := q.ReadFrom(frame[8+2+len("test")+1:]); err != nil {
		n.t.Fatal(err)
	}
	q.MaxWaitMillis, q.MinBytes = int32(wait/time.Millisecond), minBytes
	return frameOf(q, wire.KeyFetch)
}
