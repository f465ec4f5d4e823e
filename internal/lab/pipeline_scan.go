package lab

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/internal/lab/bridge"
)

// positionsMax limits the positions that are kept of one record's copies.
const positionsMax = 4

var errDeleted = errors.New("records were deleted or compacted, so the topic cannot be checked")

// scan finds the copies of the input records in a topic. It reads uncommitted records too, and
// applies the transaction markers itself, so an abandoned transaction hides nothing after it.
type scan struct {
	test  *pipelineTest
	topic string
	by    selector
	// next has the next offset of each partition.
	next []int64
	// open has the records of each transaction that has no marker yet.
	open map[scannedTransaction][]found
	// copies is indexed like the input. distinct counts its entries with a committed copy.
	copies   []copies
	distinct int
	// unmatched counts the committed records that have the ID of no input. sample describes a record
	// with such an ID.
	unmatched int
	sample    string
}

type scannedTransaction struct {
	partition int32
	producer  kafka.ProducerID
}

type scanPosition struct {
	partition int32
	offset    int64
}

// found is a record of the topic, and the input that it matches or nil.
type found struct {
	scanPosition
	input *input
}

// copies counts the records that match one input, by the state of their transactions.
type copies struct {
	committed, aborted, open int
	// positions has the committed copies with the lowest offsets, in order.
	positions []scanPosition
}

func (t *pipelineTest) newScan(topic string, by selector) *scan {
	return &scan{test: t, topic: topic, by: by, open: map[scannedTransaction][]found{},
		copies: make([]copies, len(t.inputs))}
}

// scanBoth reads the two topics from their start.
func (t *pipelineTest) scanBoth(cl bridge.Client) (in, out *scan, err error) {
	in = t.newScan(t.plan.Input, t.plan.inputID)
	out = t.newScan(t.plan.Output, t.plan.outputID)
	if err := in.catchUp(cl); err != nil {
		return nil, nil, err
	}
	return in, out, out.catchUp(cl)
}

// catchUp reads the records that the leaders have now.
func (s *scan) catchUp(cl bridge.Client) error {
	err := cl.Retry(func() error {
		topic := s.test.cluster.Metadata().Topic(s.topic)
		if topic == nil {
			return kerr.UnknownTopicOrPartition
		}
		if id, known := s.test.topicIDs[s.topic]; known && id != topic.ID {
			return errors.New("the topic was deleted and recreated, so it cannot be checked")
		}
		s.test.topicIDs[s.topic] = topic.ID
		for len(s.next) < topic.PartitionCount() {
			s.next = append(s.next, 0)
		}
		for partition := range int32(len(s.next)) {
			if err := s.readPartition(cl, partition); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("read %s: %w", s.topic, err)
	}
	return nil
}

// readPartition reads up to the log end offset, because a new leader's high watermark can be below
// acknowledged records.
func (s *scan) readPartition(cl bridge.Client, partition int32) error {
	leader, end, err := s.test.cluster.LogEnd(s.topic, partition)
	for err == nil && s.next[partition] < end {
		var batches []byte
		if batches, err = s.fetch(cl, leader, partition); err == nil {
			err = s.addBatches(partition, batches)
		}
	}
	return err
}

func (s *scan) fetch(cl bridge.Client, leader kafka.BrokerID, partition int32) ([]byte, error) {
	const readUncommitted = 0
	result, err := cl.FetchFrom(leader, s.topic, partition, s.next[partition], readUncommitted,
		500*time.Millisecond)
	switch {
	case errors.Is(err, kerr.OffsetOutOfRange):
		return nil, errDeleted
	case err == nil && len(result.RecordBatches) == 0:
		return nil, kerr.OffsetNotAvailable
	}
	return result.RecordBatches, err
}

func (s *scan) addBatches(partition int32, data []byte) error {
	before := s.next[partition]
	for b := range bridge.Batches(data) {
		next := s.next[partition]
		if int64(b.BaseOffset()) != next || int64(b.NextOffset()) != next+int64(b.RecordCount()) {
			return errDeleted
		}
		s.next[partition] = int64(b.NextOffset())
		if err := s.addBatch(partition, b); err != nil {
			return err
		}
	}
	if s.next[partition] == before {
		return batch.ErrCorrupt
	}
	return nil
}

func (s *scan) addBatch(partition int32, b batch.Batch) error {
	id := scannedTransaction{partition, b.ProducerID()}
	if b.IsControl() {
		if _, kind, ok := batch.ReadEnd(b); ok {
			s.endTransaction(id, kind == batch.Commit)
		}
		return nil
	}
	return s.test.eachRecord(b, s.by, func(r Record, in *input) {
		f := found{scanPosition{partition, int64(b.Offset(r))}, in}
		if in == nil && s.sample == "" {
			s.sample = fmt.Sprintf("key %.60q and value %.200q", r.Key, r.Value)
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
	if f.input == nil {
		s.unmatched++
		return
	}
	c := &s.copies[f.input.index]
	c.committed++
	if c.committed == 1 {
		s.distinct++
	}
	c.positions = append(c.positions, f.scanPosition)
	slices.SortStableFunc(c.positions, func(a, b scanPosition) int { return int(a.offset - b.offset) })
	c.positions = c.positions[:min(len(c.positions), positionsMax)]
}
