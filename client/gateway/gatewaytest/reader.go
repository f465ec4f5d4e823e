package gatewaytest

import (
	"strings"

	"odradek/client/gateway"
)

func roundTrip(s *script) {
	p := s.topic(2, gateway.TopicConfig{Name: "retention.ms", Value: "-1"})
	producer := s.producer(s.name)
	records := func() []gateway.Record {
		return []gateway.Record{
			{Offset: 0, Timestamp: 7, Key: []byte{}},
			{Offset: 1, Timestamp: 0, Value: []byte{}},
			{Offset: 2, Timestamp: 5, Key: []byte("k"), Value: []byte("v"),
				Headers: []gateway.Header{{Key: "h", Value: []byte("x")}, {Key: "h"}}},
		}
	}
	for _, r := range records() {
		producer.Send(p[1], r)
		clear(r.Key) // safe, because Send must have copied the record
		clear(r.Value)
		for _, h := range r.Headers {
			clear(h.Value)
		}
	}
	equal("flush", producer.Flush(), []gateway.Offset{{TopicPartition: p[1], Offset: 3}})
	s.send(producer, p[0], "a")
	result := producer.Commit(gateway.Generation{}, nil)
	outcome(result, gateway.Committed)
	equal("ends", result.Ends,
		[]gateway.Offset{{TopicPartition: p[0], Offset: 1}, {TopicPartition: p[1], Offset: 3}})
	equal("records", s.read(s.reader(p[1]), p[1], 4), records())

	empty := producer.Commit(gateway.Generation{}, nil)
	outcome(empty, gateway.Committed)
	equal("partitions of an empty commit", len(empty.Ends), 0)
}

func readCommitted(s *script) {
	p := s.topic(1)[0]
	producer, r := s.producer(s.name), s.reader(p)
	s.write(producer, p, "a")
	s.send(producer, p, "aborted")
	s.awaitOffset(gateway.HighWatermark, p, 3)
	equal("last stable offset", s.offset(gateway.LastStableOffset, p), 2)
	equal("confirmed end", must(s.ConfirmEnd(p)).Offset, 2)
	equal("confirmed end of an unknown topic",
		must(s.ConfirmEnd(gateway.TopicPartition{Topic: s.name + "-unknown"})).Offset, gateway.NoOffset)
	equal("records before the open transaction", values(s.read(r, p, 2)), "a")
	s.awaitNoLag(r, p)

	producer.Close()
	equal("records of the aborted transaction", values(s.read(r, p, 4)), "")

	// One response now holds an aborted and a committed transaction of the same producer ID.
	s.write(s.producer(s.name), p, "b")
	s.awaitOffset(gateway.LastStableOffset, p, 6)
	equal("all records", values(s.read(s.reader(p), p, 6)), "ab")
}

func pauseAndSeek(s *script) {
	p := s.topic(2)
	producer, r := s.producer(""), s.reader(p...)
	s.awaitNoLag(r, p[0])
	r.Pause(p[0])
	s.write(producer, p[0], "a", "b", "c")
	s.write(producer, p[1], "x")
	equal("records during the pause", values(s.read(r, p[1], 1)), "x")
	r.Resume(p[0])
	equal("records after the pause", values(s.read(r, p[0], 3)), "abc")

	r.Unassign(p[1])
	s.write(producer, p[1], "y")
	r.Pause(p[0])
	r.Assign(p[0], 1)
	equal("records after a seek", values(s.read(r, p[0], 3)), "bc")
}

// smallFetches reads record batches that exceed the fetch limits.
func smallFetches(s *script) {
	const batches = 4
	partitions, producer := s.topic(4), s.producer("")
	r := must(s.NewReader(gateway.ReaderConfig{FetchBytesMax: 10, PartitionBytesMax: 10}))
	s.cleanups = append(s.cleanups, r.Close)
	for _, p := range partitions {
		for range batches {
			s.write(producer, p, strings.Repeat("x", 1000))
		}
		r.Assign(p, 0)
	}
	remaining := batches * len(partitions)
	s.until("all records are read", func() bool {
		for _, batch := range must(r.Poll(pollInterval)) {
			equal("records per poll", len(batch.Records), 1)
			lag, _ := r.Lag(batch.TopicPartition)
			equal("lag", lag, batches-batch.Next)
			remaining--
		}
		return remaining == 0
	})
}

func (s *script) awaitNoLag(r gateway.Reader, p gateway.TopicPartition) {
	s.until("the lag is known to be 0", func() bool {
		for _, batch := range must(r.Poll(0)) {
			equal("unexpected records", values(batch.Records), "")
		}
		lag, known := r.Lag(p)
		return known && lag == 0
	})
}

func leaderEpochs(s *script) {
	p := s.topic(1)[0]
	s.write(s.producer(""), p, "a", "b")
	r := s.reader(p)
	var last gateway.Batch
	s.until("both records", func() bool {
		for _, b := range must(r.Poll(0)) {
			last = b
		}
		return last.Next == 2
	})
	end := func(epoch int32) int64 {
		return must(retry(s, func() (int64, error) { return s.Gateway.EpochEnd(p, epoch) }))
	}
	equal("end of the records' epoch", end(last.LeaderEpoch), 2)
	equal("end of a future epoch", end(last.LeaderEpoch+1000), gateway.NoOffset)
}
