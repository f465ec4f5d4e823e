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
	// Kafka was 3 ms late at most when nothing else ran, and later under load.
	const late, later = 3 * time.Millisecond, 10 * time.Millisecond
	for _, c := range []struct {
		name     string
		from     kafka.Offset
		minBytes int32
		// produceAfter is when a record is produced; 0 means never.
		produceAfter time.Duration
		min, max     time.Duration
	}{
		{"nothing there", 1, 1, 0, wait + late, wait + later},
		{"less than min_bytes there", 0, 1 << 20, 0, wait, wait},
		{"a record comes", 1, 1, wait / 2, wait / 2, wait / 2},
		{"a record comes in the last moment", 1, 1, wait + time.Millisecond,
			wait + time.Millisecond, wait + time.Millisecond},
	} {
		t.Run(c.name, func(t *testing.T) {
			h := newTestNode(t, 1)
			writer, reader := h.connect(), h.connect()
			writer.receive(h.produce(9, 0))
			h.runUntilIdle()
			began := h.loop.Now()
			reader.receive(h.fetchWaiting(c.from, wait, c.minBytes))
			for reader.responses == 0 && h.loop.Now().Since(began) < 2*wait {
				if c.produceAfter > 0 && h.loop.Now().Since(began) >= c.produceAfter {
					writer.receive(h.produce(9, 0))
					c.produceAfter = 0
				}
				h.loop.Turn(h.loop.Now() + kafka.Instant(100*time.Microsecond))
			}
			took := h.loop.Now().Since(began)
			if slack := time.Millisecond; took < c.min || took > c.max+slack {
				t.Errorf("response after %v, want %v to %v", took, c.min, c.max+slack)
			}
		})
	}
}

// A record wakes waiting fetches in the turn that acknowledges it, under any flush policy. The next
// turn may be much later.
func TestFetchWakesWhenProduceIsAcknowledged(t *testing.T) {
	for _, policy := range []string{config.FlushDurable, config.FlushBackground} {
		h := newTestNode(t, 1, config.Entry{Name: config.FlushPolicy, Value: policy})
		writer, reader := h.connect(), h.connect()
		reader.receive(h.fetchWaiting(0, time.Minute, 1))
		h.runUntilIdle()
		writer.receive(h.produce(9, 0))
		for writer.responses == 0 {
			h.turn()
		}
		if reader.responses != 1 {
			t.Errorf("flush.policy=%s: the fetch still waits after the acknowledgement",
				policy)
		}
	}
}

// fetchWaiting encodes a long poll of partition 0.
func (h *testNode) fetchWaiting(from kafka.Offset, wait time.Duration, minBytes int32) []byte {
	q := kmsg.NewPtrFetchRequest()
	frame := h.fetch(0, from)
	q.Version = 13
	if err := q.ReadFrom(frame[8+2+len("test")+1:]); err != nil {
		h.t.Fatal(err)
	}
	q.MaxWaitMillis, q.MinBytes = int32(wait/time.Millisecond), minBytes
	return frameOf(q, wire.KeyFetch)
}
