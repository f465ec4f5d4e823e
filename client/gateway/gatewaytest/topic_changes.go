package gatewaytest

import (
	"cmp"
	"slices"
	"time"

	"odradek/client/gateway"
)

func changedTopic(s *script) {
	policy := gateway.TopicConfig{Name: "cleanup.policy", Value: "compact"}
	s.topic(1, policy)
	configs := must(retry(s,
		func() ([][]gateway.TopicConfig, error) { return s.DescribeConfigs([]string{s.name, s.name}) }))
	equal("the topic has its own config", slices.Contains(configs[1], policy), true)
	equal("the topic has a default config", slices.Contains(configs[0],
		gateway.TopicConfig{Name: "delete.retention.ms", Value: "86400000"}), true)
	equal("the configs are sorted", slices.IsSortedFunc(configs[0],
		func(a, b gateway.TopicConfig) int { return cmp.Compare(a.Name, b.Name) }), true)

	for _, count := range []int32{3, 3, 2} {
		must(retry(s, func() (any, error) { return nil, s.CreatePartitions(s.name, count) }))
	}
	var id [16]byte
	s.until("the topic has 3 partitions", func() bool {
		t := must(s.DescribeTopics([]string{s.name}))[0]
		id = t.ID
		return t.Partitions == 3
	})
	s.deleteTopic(id)
	s.deleteTopic(id)
}

// offsetsByTime also checks the other calls that a reset uses.
func offsetsByTime(s *script) {
	p := s.topic(2)
	countMembers := func() (int, error) { return s.CountMembers(s.name) }
	equal("members of an unknown group", must(retry(s, countMembers)), 0)
	producer, generation := s.producer(s.name), s.join(s.member(""), "a").Generation
	equal("members", must(retry(s, countMembers)), 1)

	// A lookup can return a transaction marker, so the records are later than the markers.
	base := s.Now().Add(30 * time.Minute).UnixMilli()
	for _, timestamp := range []int64{10, 30, 20} {
		producer.Send(p[0], gateway.Record{Timestamp: base + timestamp})
	}
	committed := []gateway.Offset{{TopicPartition: p[0], Offset: 1, Metadata: "m"}}
	outcome(producer.Commit(generation, committed), gateway.Committed)
	s.committed(p[0])
	equal("peeked offsets", must(s.PeekOffsets(s.name, p)),
		append(committed, gateway.Offset{TopicPartition: p[1], Offset: gateway.NoOffset}))

	producer.Send(p[0], gateway.Record{Timestamp: base + 5})
	producer.Send(p[0], gateway.Record{Timestamp: base + 40})
	producer.Flush()
	s.awaitOffset(gateway.LastStableOffset, p[0], 4)
	for _, c := range [][2]int64{{-1, 0}, {10, 0}, {20, 1}, {31, 4}, {41, 4}} {
		equal("offsets by time", must(s.OffsetsAt(base+c[0], p)), []int64{c[1], 0})
	}
}

// recreatedTopic checks a reader that was assigned before the topic was deleted, and one that is
// assigned when the new topic has records at its position.
func recreatedTopic(s *script) {
	p := s.topic(1)[0]
	s.write(s.producer(""), p, "a")
	pinned := func(id [16]byte) gateway.Reader {
		r := must(s.NewReader(gateway.ReaderConfig{TopicID: func(string) [16]byte { return id }}))
		s.cleanups = append(s.cleanups, r.Close)
		r.Assign(p, 0)
		return r
	}
	awaitFailure := func(r gateway.Reader) {
		s.until("the partition fails", func() bool {
			batches := must(r.Poll(pollInterval))
			for _, batch := range batches {
				permanent("read a deleted topic", batch.Err, gateway.ErrUnknownTopic)
			}
			return len(batches) > 0
		})
	}
	old := s.topicID([16]byte{})
	early, late := pinned(old), pinned(old)
	equal("records", values(s.read(early, p, 1)), "a")
	s.deleteTopic(old)
	awaitFailure(early)

	s.topic(1)
	current := s.topicID(old)
	s.write(s.producer(""), p, "x", "y")
	awaitFailure(late)
	equal("records of the new topic", values(s.read(pinned(current), p, 2)), "xy")
	equal("records of any topic", values(s.read(pinned([16]byte{}), p, 2)), "xy")
}

// contiguousOffsets checks that transaction markers and aborted records are not gaps.
func contiguousOffsets(s *script) {
	p, start := s.topic(1)[0], s.Now()
	aborting := s.producer(s.name)
	s.send(aborting, p, "aborted")
	aborting.Flush()
	aborting.Close()
	s.write(s.producer(s.name), p, "a", "b")
	s.awaitOffset(gateway.LastStableOffset, p, 5)
	r := s.reader(p)
	s.until("all offsets are read", func() (reached bool) {
		for _, batch := range must(r.Poll(pollInterval)) {
			equal("end of the gaps", batch.GapEnd, 0)
			equal("last stable offset", batch.LastStableOffset, 5)
			equal("the request time is plausible",
				!batch.RequestedAt.Before(start) && !batch.RequestedAt.After(s.Now()), true)
			reached = batch.Next == 5
		}
		return reached
	})
}

// compactedOffsets overwrites a key until a reader reports a gap.
func compactedOffsets(s *script) {
	p := s.topic(1, gateway.TopicConfig{Name: "cleanup.policy", Value: "compact"},
		gateway.TopicConfig{Name: "segment.ms", Value: "1"},
		gateway.TopicConfig{Name: "min.cleanable.dirty.ratio", Value: "0"})[0]
	producer, r := s.producer(""), s.reader()
	s.until("compaction removes a record", func() (removed bool) {
		check(s.Sleep(20 * pollInterval))
		producer.Send(p, gateway.Record{Key: []byte("k"), Value: []byte("v"),
			Timestamp: s.Now().UnixMilli()})
		outcome(producer.Commit(gateway.Generation{}, nil), gateway.Committed)
		r.Assign(p, 0)
		s.until("a batch arrives", func() bool {
			batches := must(r.Poll(pollInterval))
			for _, batch := range batches {
				removed = int64(len(batch.Records)) < batch.Next
				equal("a gap is reported", batch.GapEnd > 0, removed)
			}
			return len(batches) > 0
		})
		return removed
	})
	equal("log start offset after compaction", s.offset(gateway.LogStartOffset, p), 0)
}

// topicID waits until the case's topic has an ID other than old.
func (s *script) topicID(old [16]byte) (id [16]byte) {
	s.until("the topic has a new ID", func() bool {
		id = must(s.DescribeTopics([]string{s.name}))[0].ID
		return id != old && id != [16]byte{}
	})
	return id
}

func (s *script) deleteTopic(id [16]byte) {
	must(retry(s, func() (any, error) { return nil, s.DeleteTopics([][16]byte{id}) }))
	s.until("the topic is deleted",
		func() bool { return must(s.DescribeTopics([]string{s.name}))[0].Partitions == 0 })
}
