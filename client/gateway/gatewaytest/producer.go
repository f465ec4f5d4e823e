package gatewaytest

import (
	"fmt"
	"strings"
	"time"

	"odradek/client/gateway"
)

// commitOffsets alternates commits with and without records.
func commitOffsets(s *script, transactionalID string) {
	p := s.topic(2)
	producer, generation := s.producer(transactionalID), s.join(s.member(""), "a").Generation
	none, offset := gateway.Offset{TopicPartition: p[1], Offset: gateway.NoOffset}, int64(0)
	for _, commits := range [][]string{{""}, {"", ""}, {"a"}, {"b", ""}, {"", "c"}} {
		var last gateway.Offset
		for _, value := range commits {
			s.send(producer, p[1], strings.Fields(value)...)
			offset++
			last = gateway.Offset{TopicPartition: p[0], Offset: offset, Metadata: fmt.Sprint("m", offset)}
			outcome(producer.Commit(generation, []gateway.Offset{last}), gateway.Committed)
		}
		equal("committed offsets", s.committed(p[1], p[0]), []gateway.Offset{none, last})
	}
	oversized := []gateway.Offset{{TopicPartition: p[0], Metadata: strings.Repeat("m", 5000)}}
	permanent("commit large metadata", producer.Commit(generation, oversized).Err, gateway.ErrInvalid)
}

func staleGeneration(s *script) {
	p, member := s.topic(1)[0], s.member("")
	stale := s.join(member, "a").Generation
	s.join(member, "b")
	for _, c := range []struct{ transactionalID, values string }{
		{s.name, "aborted"}, {s.name, ""}, {"", ""},
	} {
		producer := s.producer(c.transactionalID)
		s.send(producer, p, strings.Fields(c.values)...)
		result := producer.Commit(stale, []gateway.Offset{{TopicPartition: p, Offset: 1}})
		outcome(result, gateway.Fenced)
		equal("the cause is retriable", gateway.Retriable(result.Err), true)
		producer.Close()
	}
	equal("committed offset", s.committed(p)[0].Offset, gateway.NoOffset)
	equal("records", values(s.read(s.reader(p), p, 2)), "")
}

func fencedProducer(s *script) {
	p, generation := s.topic(1)[0], s.join(s.member(""), "a").Generation
	idle, busy := s.producer(s.name), s.producer(s.name)
	s.send(busy, p, "aborted")
	s.awaitOffset(gateway.HighWatermark, p, 1)
	successor := s.producer(s.name)
	for _, zombie := range []gateway.Producer{idle, busy} {
		result := zombie.Commit(generation, []gateway.Offset{{TopicPartition: p, Offset: 1}})
		outcome(result, gateway.Fenced)
		zombie.Close()
	}
	s.write(successor, p, "a")
	equal("committed offset", s.committed(p)[0].Offset, gateway.NoOffset)
	equal("records", values(s.read(s.reader(p), p, 4)), "a")
}

// recordTooLarge sends a record above the topic's size limit, and then one above the client's.
func recordTooLarge(s *script) {
	p := s.topic(1, gateway.TopicConfig{Name: "max.message.bytes", Value: "1000"})[0]
	for _, size := range []int{100_000, 1_100_000} {
		producer := s.producer(s.name)
		s.send(producer, p, strings.Repeat("x", size))
		result := producer.Commit(gateway.Generation{}, nil)
		outcome(result, gateway.Aborted)
		permanent(fmt.Sprintf("send %d bytes", size), result.Err, gateway.ErrRecordTooLarge)
		producer.Close()
	}
}

func interleavedProducers(s *script) {
	p, producer := s.topic(1)[0], s.producer(s.name)
	s.send(producer, p, "a", "b")
	producer.Flush()
	s.write(s.producer(""), p, "other")
	s.send(producer, p, "c")
	equal("ranges", producer.Commit(gateway.Generation{}, nil).Ranges,
		[]gateway.Range{{TopicPartition: p, End: 2}, {TopicPartition: p, Start: 3, End: 4}})
}

func producerIDs(s *script) {
	p := s.topic(1)[0]
	var want, got []int64
	for _, name := range []string{s.name, "", s.name + "-other"} {
		producer := s.producer(name)
		s.write(producer, p, "a", "b")
		if id := must(producer.ID()); name != "" {
			want = append(want, id, id)
		}
	}
	reader := must(s.NewReader(gateway.ReaderConfig{Transactions: true}))
	defer reader.Close()
	reader.Assign(p, 0)
	for count := 0; count < 6; {
		for _, batch := range must(reader.Poll(time.Second)) {
			equal("error", batch.Err, nil)
			for _, r := range batch.Records {
				count++
				if id, transactional := batch.ProducerOf(r.Offset); transactional {
					got = append(got, id)
				}
			}
		}
	}
	equal("producer IDs", got, want)
}
