package gatewaytest

import (
	"slices"

	"odradek/client/gateway"
)

func topics(s *script) {
	equal("there are brokers", must(s.CountBrokers()) > 0, true)
	p := s.topic(3, gateway.TopicConfig{Name: "cleanup.policy", Value: "compact"})
	check(s.CreateTopics([]gateway.TopicSpec{{Name: s.name, Partitions: 5}}))
	var described []gateway.Topic
	s.until("the topic has its original 3 partitions", func() bool {
		described = must(s.DescribeTopics([]string{s.name + "-missing", s.name}))
		return described[1].Partitions == 3
	})
	equal("missing topic", described[0], gateway.Topic{Name: s.name + "-missing"})
	equal("the topic has an ID", described[1].ID != [16]byte{}, true)
	s.until("the topic is listed", func() bool {
		return slices.Contains(must(s.ListTopics()), described[1])
	})

	err := s.CreateTopics([]gateway.TopicSpec{{Name: "a b", Partitions: 1}})
	permanent("create a topic with an illegal name", err, gateway.ErrInvalid)

	producer := s.producer("")
	s.send(producer, p[0], "a")
	err = producer.Commit(gateway.Generation{}, nil).Err
	permanent("write a null key to a compacted topic", err, gateway.ErrInvalid)
}

func deletedRecords(s *script) {
	p := s.topic(1)[0]
	s.write(s.producer(""), p, "a", "b", "c")
	must(retry(s, func() (any, error) {
		return nil, s.DeleteRecords([]gateway.Offset{{TopicPartition: p, Offset: 2}})
	}))
	equal("log start offset", s.offset(gateway.LogStartOffset, p), 2)

	r := s.reader()
	for _, offset := range []int64{1, 99} {
		r.Assign(p, offset)
		s.until("the partition fails", func() bool {
			batches := must(r.Poll(pollInterval))
			for _, batch := range batches {
				permanent("read outside the log", batch.Err, gateway.ErrOffsetOutOfRange)
			}
			return len(batches) > 0
		})
		equal("batches after the error", len(must(r.Poll(pollInterval))), 0)
	}
	r.Assign(p, 2)
	equal("remaining records", values(s.read(r, p, 3)), "c")
}
