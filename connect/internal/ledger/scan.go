package ledger

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"odradek/client/gateway"
)

const (
	// survivorsMax bounds the memory of a repair, and the offsets that it reads per partition.
	survivorsMax = 4 << 20
	suspectsMax  = 256 // of one topic
)

// window is the part of a partition that may have records of the task after its position.
type window struct {
	gateway.TopicPartition
	// Up to recorded, the ledger has all of the task's producer IDs. A restore has cut the partition
	// at kept. If to is 0, the window ends at the high watermark.
	from, recorded, kept, to int64
	eras                     []era

	// The results of a scan.
	ownEnd     int64 // after the last survivor, or 0
	incomplete bool  // some offsets could not be examined
	// suspects has the first record of each unknown transactional producer after recorded.
	suspects []Digest
	seen     map[int64]bool // producer IDs
}

// scan reads windows of one topic, but at most limit offsets before the restored end of each.
func (l *Ledger) scan(windows []*window, limit int64, found *survivors) error {
	reader, err := l.Gateway.NewReader(gateway.ReaderConfig{Transactions: true,
		TopicID: func(name string) [16]byte { return l.topics[name].ID }})
	if err != nil {
		return err
	}
	defer reader.Close()
	open, err := l.assign(reader, windows, limit)
	if err != nil {
		return retriable(err)
	}
	for progress := l.Gateway.Now(); len(open) > 0; {
		if l.Gateway.Now().Sub(progress) > l.Timeout {
			return fmt.Errorf("read restored topic %s: no progress for %v; a broker is down or a "+
				"transaction is open", windows[0].Topic, l.Timeout)
		}
		batches, err := reader.Poll(l.Timeout)
		if err != nil {
			return err
		}
		for _, batch := range batches {
			if errors.Is(batch.Err, gateway.ErrAuthorization) {
				return l.halt("the worker may not read topic %s to compare it with the offsets; grant "+
					"Read on it and restart the connector, or else", batch.Topic)
			} else if batch.Err != nil {
				return retriable(batch.Err)
			}
			w := open[batch.Partition]
			l.examine(w, batch, found)
			progress = l.Gateway.Now()
			if batch.Next >= w.to {
				reader.Unassign(w.TopicPartition)
				delete(open, w.Partition)
			}
		}
	}
	return nil
}

// assign starts to read the windows that are not empty, and returns them by partition.
func (l *Ledger) assign(reader gateway.Reader, windows []*window, limit int64) (
	map[int32]*window, error,
) {
	var partitions []gateway.TopicPartition
	for _, w := range windows {
		partitions = append(partitions, w.TopicPartition)
	}
	starts, err := l.Gateway.ListOffsets(gateway.LogStartOffset, partitions)
	if err != nil {
		return nil, err
	}
	ends, err := l.Gateway.ListOffsets(gateway.HighWatermark, partitions)
	if err != nil {
		return nil, err
	}
	open := map[int32]*window{}
	for i, w := range windows {
		if ends[i] < w.recorded {
			return nil, fmt.Errorf("%s does not serve offset %d yet", w.TopicPartition, w.recorded-1)
		}
		if w.to == 0 || w.to > ends[i] {
			w.to = ends[i]
		}
		first := max(w.from, starts[i], min(w.kept, w.to)-limit)
		w.incomplete = first > w.from
		w.seen = map[int64]bool{}
		// One offset cannot hold a committed record and its marker, so it needs no permission to read.
		if first < w.to && first+1 < ends[i] {
			reader.Assign(w.TopicPartition, first)
			open[w.Partition] = w
		}
	}
	return open, nil
}

func (l *Ledger) examine(w *window, batch gateway.Batch, found *survivors) {
	if batch.GapEnd > 0 && !w.incomplete {
		w.incomplete = l.mayHaveRemoved(w.TopicPartition)
	}
	for _, r := range batch.Records {
		producer, transactional := batch.ProducerOf(r.Offset)
		switch {
		case !transactional:
		case l.isOwn(producer, w.TopicPartition, r.Offset, w.eras):
			w.ownEnd = r.Offset + 1
			if !found.add(w.TopicPartition, r) {
				w.incomplete = true
			}
		case !w.seen[producer]:
			w.seen[producer] = true
			if r.Offset >= w.recorded && l.isRestoredOffset(w, r.Offset) && !l.isPeer(producer) {
				w.suspects = append(w.suspects, DigestOf(r))
			}
		}
	}
}

// isRestoredOffset reports whether a record may have been written before the latest restore.
func (l *Ledger) isRestoredOffset(w *window, offset int64) bool {
	topic := l.topics[w.Topic]
	return offset < w.kept || topic.Origin(w.Partition, offset) != topic.ID
}

// mayHaveRemoved reports whether a gap in a partition can be more than a lost tail.
func (l *Ledger) mayHaveRemoved(p gateway.TopicPartition) bool {
	if versionOf(l.topics[p.Topic]).Recovered.at(p.Partition) == 0 {
		return true
	}
	configs, err := l.Gateway.DescribeConfigs([]string{p.Topic})
	return err != nil || slices.ContainsFunc(configs[0], func(c gateway.TopicConfig) bool {
		return c.Name == "cleanup.policy" && strings.Contains(c.Value, "compact")
	})
}

func addSuspects(known, found []Digest) []Digest {
	for _, d := range found {
		if len(known) < suspectsMax && !slices.Contains(known, d) {
			known = append(slices.Clip(known), d)
		}
	}
	return known
}

// retriable hides that a topic has been deleted or has expired, which the next session handles.
func retriable(err error) error {
	if errors.Is(err, gateway.ErrUnknownTopic) || errors.Is(err, gateway.ErrOffsetOutOfRange) {
		return errors.New(err.Error())
	}
	return err
}
