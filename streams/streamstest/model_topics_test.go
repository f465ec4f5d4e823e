package streamstest_test

import (
	"errors"
	checksum "hash/crc32"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/gateway"
	"odradek/client/manifest"
	"odradek/dev/testkit/suite"
)

// partitioner is the default partitioner of a client library.
type partitioner string

const (
	murmur2 partitioner = "Java's murmur2"
	crc32   partitioner = "librdkafka's CRC-32"
)

func (p partitioner) partition(key string, partitions int32) int32 {
	if p == crc32 {
		return int32(checksum.ChecksumIEEE([]byte(key)) % uint32(partitions))
	}
	java := kgo.StickyKeyPartitioner(nil).ForTopic("")
	return int32(java.Partition(&kgo.Record{Key: []byte(key)}, int(partitions)))
}

// history is what has happened to an input topic. Records are produced, processed and removed by
// retention in whole batches, so the counts are numbers of batches.
type history struct {
	batches [][]modelRecord
	ends    [][]gateway.Offset // of the topic after each batch
	expired int
	isKept  bool // retention no longer applies
	// read counts the batches that the application has processed, or that it need not process.
	read int
	// ignored has the batches that do not count, because they had expired before the application's
	// first start or reset, or because the operator has accepted their loss.
	ignored map[int]bool
}

// records returns the input of the batch computation.
func (h *history) records() (all []modelRecord) {
	for i, batch := range h.batches {
		if !h.ignored[i] {
			all = append(all, batch...)
		}
	}
	return all
}

// skipExpired leaves out the batches that have expired before the application has read them.
func (h *history) skipExpired() {
	for ; h.read < h.expired; h.read++ {
		h.ignored[h.read] = true
	}
}

func (r *run) produce(in *input, batch []modelRecord) {
	config := gateway.ProducerConfig{Timeout: 10 * time.Second}
	if r.transactional {
		config.TransactionalID = "producer"
	}
	r.commit(config, nil, func(p gateway.Producer) {
		for _, x := range batch {
			encoded := gateway.Record{Key: []byte(x.key), Timestamp: x.time}
			if x.value != deleted {
				encoded.Value = strconv.AppendInt(nil, x.value, 10)
			}
			partition := in.partitioner.partition(x.key, r.partitions)
			p.Send(gateway.TopicPartition{Topic: in.topic, Partition: partition}, encoded)
		}
	})
	h := r.histories[in.topic]
	h.batches = append(h.batches, batch)
	h.ends = append(h.ends, r.stableEnds(in.topic))
}

// commit runs a producer, which then commits offsets for the application.
func (r *run) commit(
	c gateway.ProducerConfig, offsets []gateway.Offset, send func(gateway.Producer),
) {
	r.do("produce", func(g gateway.Gateway) error {
		p, err := g.NewProducer(c)
		if err != nil {
			return err
		}
		defer p.Close()
		send(p)
		return p.Commit(gateway.Generation{Group: applicationID, ID: -1}, offsets).Err
	})
}

// stableEnds returns the end offsets of a topic once its transaction has ended.
func (r *run) stableEnds(topic string) (ends []gateway.Offset) {
	partitions := gateway.Topic{Name: topic, Partitions: r.partitions}.All()
	r.do("list the ends of "+topic, func(g gateway.Gateway) error {
		stable, err := g.ListOffsets(gateway.LastStableOffset, partitions)
		if err != nil {
			return err
		}
		high, err := g.ListOffsets(gateway.HighWatermark, partitions)
		if err != nil {
			return err
		}
		if !slices.Equal(stable, high) {
			return errors.New("a transaction is open")
		}
		for i, p := range partitions {
			ends = append(ends, gateway.Offset{TopicPartition: p, Offset: high[i]})
		}
		return nil
	})
	return ends
}

// expire does to a topic's first batches what retention does after a week.
func (r *run) expire(topic string, batches int) {
	h := r.histories[topic]
	h.expired = batches
	r.do("expire "+topic, func(g gateway.Gateway) error { return g.DeleteRecords(h.ends[batches-1]) })
}

func (r *run) listTopics() (topics []gateway.Topic) {
	r.do("list the topics", func(g gateway.Gateway) (err error) {
		topics, err = g.ListTopics()
		return err
	})
	return topics
}

// hasLag reports whether the application has yet to commit the end of a topic that it reads.
func (r *run) hasLag() (lags bool) {
	var partitions []gateway.TopicPartition
	topics := r.listTopics()
	for _, t := range topics {
		isRead := func(in *input) bool { return in.topic == t.Name && in.role != globalRole }
		if manifest.IsRepartition(t.Name) || slices.ContainsFunc(r.inputs, isRead) {
			partitions = append(partitions, t.All()...)
		}
	}
	r.do("read the lag", func(g gateway.Gateway) error {
		// The offsets come first, so that the ends include the output of the committed work.
		offsets, err := g.PeekOffsets(applicationID, partitions)
		if err != nil {
			return err
		}
		ends, err := g.ListOffsets(gateway.HighWatermark, partitions)
		for i, end := range ends {
			lags = lags || offsets[i].Offset < end
		}
		return err
	})
	return lags || len(r.listTopics()) != len(topics)
}

// readOutput returns the committed records of a topic.
func (r *run) readOutput(topic string) (records []modelRecord) {
	for _, end := range r.stableEnds(topic) {
		for _, encoded := range r.Reread(end.TopicPartition) {
			x := modelRecord{string(encoded.Key), deleted, encoded.Timestamp}
			if encoded.Value != nil {
				var err error
				x.value, err = strconv.ParseInt(string(encoded.Value), 10, 64)
				suite.NoError(r.t, err)
			}
			records = append(records, x)
		}
	}
	return records
}

// deleteState has the effect of `odradek streams reset`. It also deletes the outputs, which would
// otherwise have the results twice.
func (r *run) deleteState() {
	var ids [][16]byte
	var offsets []gateway.Offset
	for _, t := range r.listTopics() {
		if r.histories[t.Name] == nil {
			ids = append(ids, t.ID)
			continue
		}
		for _, p := range t.All() {
			offsets = append(offsets, gateway.Offset{TopicPartition: p, Offset: gateway.NoOffset})
		}
	}
	r.do("delete the topics", func(g gateway.Gateway) error { return g.DeleteTopics(ids) })
	r.commit(gateway.ProducerConfig{Timeout: 10 * time.Second}, offsets, func(gateway.Producer) {})
}
