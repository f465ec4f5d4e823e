package model

import (
	"testing"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// A timestamp in the future does not let retention remove a batch that has only just arrived.
func TestRetentionByArrival(t *testing.T) {
	const day = 24 * 3600 * 1000 // retention.ms is 7 days
	for _, c := range []struct {
		name  string
		jumps []kafka.Timestamp
		now   kafka.Timestamp
		want  kafka.Offset
	}{
		{"neither batch is old", nil, 16 * day, 0},
		{"the first is old", nil, 18 * day, 1},
		{"both are old", nil, 23 * day, 2},
		{"the clock was set back", []kafka.Timestamp{day}, 16 * day, 2},
	} {
		t.Run(c.name, func(t *testing.T) {
			k := &Kafka{Trough: day, Jumps: c.jumps}
			var l Log
			for offset, wall := range []kafka.Timestamp{10 * day, 15 * day} {
				b := &Batch{Entries: []kmsg.Record{{}}, arrived: arrival{wall: wall}}
				b.FirstOffset = int64(offset)
				b.FirstTimestamp = 100 * day
				b.MaxTimestamp = 100 * day
				l.Batches = append(l.Batches, b)
			}
			k.advanceStartBound(&Topic{}, &l, c.now)
			if l.StartMost != c.want {
				t.Errorf("retention may advance to offset %d, want %d", l.StartMost, c.want)
			}
		})
	}
}
