package httpsink

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"odradek/connect"
)

// metadataPrefix precedes a JSON array in offset metadata: the negated Retry-After deadline in Unix
// milliseconds, if there is one, and then the ends of the ranges.
const metadataPrefix = "http-sink "

// partition is the progress in one assigned partition.
type partition struct {
	connect.TopicPartition
	resumed connect.SinkOffset
	next    int64   // the offset after the last record that was handled or added to batch
	ends    []int64 // end offsets of the ranges (see doc.go), ascending; no batch crosses one
	dirty   bool    // there is progress to commit
	batch   []item
	bytes   int

	notBefore time.Time // the end of a Retry-After, or zero
	// inheritedEnd is the restored end while ends are from before the restore, and otherwise 0.
	inheritedEnd int64
}

// resumePartition is the inverse of position.
func resumePartition(o connect.SinkOffset) (*partition, error) {
	p := &partition{TopicPartition: o.TopicPartition, resumed: o, next: o.Offset}
	if numbers, ok := strings.CutPrefix(o.Metadata, metadataPrefix); ok && o.Offset >= 0 {
		if err := json.Unmarshal([]byte(numbers), &p.ends); err != nil {
			return nil, &connect.TopicError{Topic: o.Topic, Err: fmt.Errorf(
				"offset metadata of %s: %w; set the offset again", o.TopicPartition, err)}
		}
	}
	if len(p.ends) > 0 && p.ends[0] < 0 {
		p.notBefore, p.ends = time.UnixMilli(-p.ends[0]), p.ends[1:]
	}
	return p, nil
}

// position returns the offset to commit, which is always at a batch boundary.
func (p *partition) position() connect.SinkOffset {
	o := connect.SinkOffset{TopicPartition: p.TopicPartition, Offset: p.next}
	if len(p.batch) > 0 {
		o.Offset = p.batch[0].origin.Offset
	}
	numbers := p.ends
	if !p.notBefore.IsZero() {
		roundedUp := p.notBefore.Add(time.Millisecond - 1).UnixMilli()
		numbers = append([]int64{-roundedUp}, numbers...)
	}
	if len(numbers) > 0 {
		encoded, _ := json.Marshal(numbers) // encoding integers cannot fail
		o.Metadata = metadataPrefix + string(encoded)
	}
	return o
}

// dropRanges removes the ranges that end at or before offset.
func (p *partition) dropRanges(offset int64) {
	p.ends = slices.DeleteFunc(p.ends, func(end int64) bool { return end <= offset })
}
