package steptest

import (
	"bytes"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/sim/server"
)

// checkHistory reads the topic, and compares it with everything that clients were told.
func (r *orderRun) checkHistory(leader func() *server.Node, partitions int32) {
	final := r.insist(leader, func() kmsg.Request { return fetch(partitions, 0) })
	deleted, created := r.lastRecreation()
	for i, p := range final.(*kmsg.FetchResponse).Topics[0].Partitions {
		if p.LastStableOffset != p.HighWatermark {
			r.c.Fatalf("partition %d has a hanging transaction at offset %d", i, p.LastStableOffset)
		}
		// latest is the highest offset of each connection's records so far.
		latest := map[*connection]kafka.Offset{}
		for _, e := range r.history {
			switch q := e.request.(type) {
			case *kmsg.ProduceRequest:
				at := r.offsetOf(q.Topics[0].Partitions[i].Records, p.RecordBatches)
				if at != kafka.NoOffset && e.returned < deleted {
					r.c.Fatalf("offset %d of partition %d has outlived its topic", at, i)
				}
				if at != kafka.NoOffset && at < latest[e.conn] {
					r.c.Fatalf("offset %d of partition %d has overtaken an earlier request", at, i)
				}
				latest[e.conn] = max(latest[e.conn], at)
				if at != kafka.NoOffset || e.called > created {
					r.checkProduced(e, i, at)
				}
			case *kmsg.FetchRequest:
				if e.called > created && !bytes.HasPrefix(p.RecordBatches, recordsOf(e, i)) {
					r.c.Fatalf("a Fetch of partition %d has returned other records than the log has", i)
				}
			}
		}
	}
}

// lastRecreation returns the stamps between which the topic was replaced, or zeros.
func (r *orderRun) lastRecreation() (deleted, created int) {
	for _, e := range r.history {
		switch e.request.(type) {
		case *kmsg.DeleteTopicsRequest:
			deleted = e.called
		case *kmsg.CreateTopicsRequest:
			if deleted != 0 {
				created = e.returned
			}
		}
	}
	return deleted, created
}

// offsetOf returns the offset of a produced batch in a log, or NoOffset.
func (r *orderRun) offsetOf(produced, log []byte) kafka.Offset {
	offset := kafka.NoOffset
	for len(log) > 0 {
		b, rest, err := batch.Next(log)
		if err != nil {
			r.c.Fatal(err)
		}
		if bytes.Equal(b[batch.HeaderSize:], produced[batch.HeaderSize:]) {
			if offset != kafka.NoOffset {
				r.c.Fatalf("offsets %d and %d have the same record", offset, b.BaseOffset())
			}
			offset = b.BaseOffset()
		}
		log = rest
	}
	return offset
}

// checkProduced checks the response for a record whose final offset is known.
func (r *orderRun) checkProduced(e *exchange, partition int, at kafka.Offset) {
	response, known := e.response.(*kmsg.ProduceResponse)
	if !known {
		return
	}
	p := response.Topics[0].Partitions[partition]
	if code := kafka.ErrorCode(p.ErrorCode); code != kafka.None {
		undecided := []kafka.ErrorCode{kafka.ErrRequestTimedOut, kafka.ErrNotLeaderOrFollower,
			kafka.ErrNotEnoughReplicasAfterAppend}
		if at != kafka.NoOffset && !slices.Contains(undecided, code) {
			r.c.Fatalf("offset %d of partition %d was rejected with %v", at, partition, code)
		}
		return
	}
	if kafka.Offset(p.BaseOffset) != at {
		r.c.Fatalf("a record acknowledged at offset %d of partition %d is at %d", p.BaseOffset,
			partition, at)
	}
	produced := e.request.(*kmsg.ProduceRequest).Topics[0].Partitions[partition].Records
	for _, later := range r.history {
		_, fetches := later.request.(*kmsg.FetchRequest)
		mustSee := fetches && later.called > e.returned && hasOnly(later.response, nil)
		if mustSee && r.offsetOf(produced, recordsOf(later, partition)) != at {
			r.c.Fatalf("a Fetch misses the acknowledged offset %d of partition %d", at, partition)
		}
	}
}

func recordsOf(fetch *exchange, partition int) []byte {
	if fetch.response == nil {
		return nil
	}
	for _, p := range fetch.response.(*kmsg.FetchResponse).Topics[0].Partitions {
		if int(p.Partition) == partition {
			return p.RecordBatches
		}
	}
	return nil
}
