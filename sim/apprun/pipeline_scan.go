package apprun

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/sim/apprun/bridge"
)

// positionsMax limits the positions that are kept of one record's copies.
const positionsMax = 4

var errDeleted = errors.New("records were deleted or compacted, so the topic cannot be checked")

// scan finds the copies of the input records in some topics. It reads uncommitted records too, and
// applies the transaction markers itself, so an abandoned transaction hides nothing after it.
type scan struct {
	test   *pipelineTest
	topics []string
	// partitions counts the partitions of each topic. next has the next offset of each partition that
	// is not empty.
	partitions map[string]int32
	next       map[topicPartition]int64
	// open has the records of each transaction that has no marker yet.
	open map[scannedTransaction][]found
	// copies is indexed like the input. distinct counts its entries with a committed copy, except for
	// aborted inputs.
	copies   []copies
	distinct int
	// unmatched counts the committed records that have the ID of no input. sample describes a record
	// with such an ID.
	unmatched int
	sample    string
	// committed has the committed records. They have their contents only if keeps is set.
	committed []found
	keeps     bool
}

type scannedTransaction struct {
	partition topicPartition
	producer  kafka.ProducerID
}

type scanPosition struct {
	partition topicPartition
	offset    int64
}

// String returns a text such as "orders-0 offset 7".
func (p scanPosition) String() string { return fmt.Sprintf("%v offset %d", p.partition, p.offset) }

// found is a record of a topic.
type found struct {
	scanPosition
	// input is the input that it matches, or nil.
	input    *input
	producer kafka.ProducerID
	contents *StoredRecord
}

// copies counts the records that match one input, by the state of their transactions.
type copies struct {
	committed, aborted, open int
	// positions has the committed copies with the lowest offsets, in order.
	positions []scanPosition
	// severalTopics is set if the committed copies are not all in one topic.
	severalTopics bool
}

func (t *pipelineTest) newScan(topics []string) *scan {
	return &scan{test: t, topics: topics, partitions: map[string]int32{},
		next: map[topicPartition]int64{}, open: map[scannedTransaction][]found{},
		copies: make([]copies, len(t.inputs))}
}

// catchUp reads the records that the leaders have now.
func (s *scan) catchUp(cl bridge.Client) error {
	for _, topic := range s.topics {
		if err := cl.Retry(func() error { return s.readTopic(cl, topic) }); err != nil {
			return fmt.Errorf("read %s: %w", topic, err)
		}
	}
	return nil
}

func (s *scan) readTopic(cl bridge.Client, name string) error {
	topic := s.test.cluster.Metadata().Topic(name)
	if topic == nil {
		return kerr.UnknownTopicOrPartition
	}
	if id, known := s.test.topicIDs[name]; known && id != topic.ID {
		return errors.New("the topic was deleted and recreated, so it cannot be checked")
	}
	s.test.topicIDs[name] = topic.ID
	s.partitions[name] = max(s.partitions[name], int32(topic.PartitionCount()))
	for number := range s.partitions[name] {
		if err := s.readPartition(cl, topicPartition{name, number}); err != nil {
			return err
		}
	}
	return nil
}

// readPartition reads up to the log end offset, because a new leader's high watermark can be below
// acknowledged records.
func (s *scan) readPartition(cl bridge.Client, p topicPartition) error {
	leader, end, err := s.test.cluster.LogEnd(p.topic, p.number)
	for err == nil && s.next[p] < end {
		var batches []byte
		if batches, err = s.fetch(cl, leader, p); err == nil {
			err = s.addBatches(p, batches)
		}
	}
	return err
}

func (s *scan) fetch(cl bridge.Client, leader kafka.BrokerID, p topicPartition) ([]byte, error) {
	const readUncommitted = 0
	result, err := cl.FetchFrom(leader, p.topic, p.number, s.next[p], readUncommitted,
		500*time.Millisecond)
	switch {
	case errors.Is(err, kerr.OffsetOutOfRange):
		return nil, errDeleted
	case err == nil && len(result.RecordBatches) == 0:
		return nil, kerr.OffsetNotAvailable
	}
	return result.RecordBatches, err
}

func (s *scan) addBatches(p topicPartition, data []byte) error {
	before := s.next[p]
	for b := range bridge.Batches(data) {
		next := s.next[p]
		if int64(b.BaseOffset()) != next || int64(b.NextOffset()) != next+int64(b.RecordCount()) {
			return errDeleted
		}
		s.next[p] = int64(b.NextOffset())
		if err := s.addBatch(p, b); err != nil {
			return err
		}
	}
	if s.next[p] == before {
		return batch.ErrCorrupt
	}
	return nil
}

func (s *scan) addBatch(p topicPartition, b batch.Batch) error {
	id := scannedTransaction{p, b.ProducerID()}
	if b.IsControl() {
		if _, kind, ok := batch.ReadEnd(b); ok {
			s.endTransaction(id, kind == batch.Commit)
		}
		return nil
	}
	return s.test.eachRecord(p.topic, b, func(r Record, in *input) {
		f := found{scanPosition: scanPosition{p, int64(b.Offset(r))}, input: in, producer: id.producer}
		if in == nil && s.sample == "" {
			s.sample = fmt.Sprintf("key %.60q and value %.200q", r.Key, r.Value)
		}
		if s.keeps {
			f.contents = &StoredRecord{Record: clone(r), Topic: p.topic, Partition: p.number,
				Offset: f.offset, Timestamp: time.UnixMilli(int64(b.Timestamp(r)))}
		}
		if !b.IsTransactional() {
			s.commit(f)
			return
		}
		s.open[id] = append(s.open[id], f)
		if in != nil {
			s.copies[in.index].open++
		}
	})
}

func clone(r Record) Record {
	c := Record{Key: bytes.Clone(r.Key), Value: bytes.Clone(r.Value)}
	for _, h := range r.Headers {
		c.Headers = append(c.Headers, batch.Header{Key: h.Key, Value: bytes.Clone(h.Value)})
	}
	return c
}

func (s *scan) endTransaction(id scannedTransaction, committed bool) {
	for _, f := range s.open[id] {
		if f.input != nil {
			s.copies[f.input.index].open--
		}
		if committed {
			s.commit(f)
		} else if f.input != nil {
			s.copies[f.input.index].aborted++
		}
	}
	delete(s.open, id)
}

func (s *scan) commit(f found) {
	s.committed = append(s.committed, f)
	if f.input == nil {
		s.unmatched++
		return
	}
	c := &s.copies[f.input.index]
	c.committed++
	if c.committed == 1 && !f.input.aborted {
		s.distinct++
	}
	c.positions = append(c.positions, f.scanPosition)
	c.severalTopics = c.severalTopics || c.positions[0].partition.topic != f.partition.topic
	slices.SortStableFunc(c.positions, func(a, b scanPosition) int {
		return cmp.Compare(a.offset, b.offset)
	})
	c.positions = c.positions[:min(len(c.positions), positionsMax)]
}
