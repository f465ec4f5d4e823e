package tiered

import (
	"errors"
	"fmt"

	"odradek/core/kafka"
	"odradek/core/remote"
	"odradek/core/task"
)

// ErrUncovered means that records are neither on the leader's disk nor in the manifest.
var ErrUncovered = errors.New("the manifest lacks records that are no longer local")

// Verdict is the result of verifying a partition.
type Verdict struct {
	Partition kafka.Partition
	// Start and End delimit the offsets of the manifest that was read first. They are NoOffset if that
	// is unreadable.
	Start, End kafka.Offset
	// Segments and Bytes count the intact segments. Those that expired meanwhile are not checked.
	Segments, Bytes int64
	Faults          []Fault
	// Gaps stand for the records whose loss was accepted.
	Gaps []remote.Entry
	// LocalStart is the leader's first local offset, or NoOffset unless Cover has set it.
	LocalStart kafka.Offset
	// Mirror is set if the manifest is that of a compacted partition.
	Mirror bool
}

// Cover adds a fault for each range that the leader has offloaded and the manifest lacks. All three
// advance, so localStart must be read before the manifest, and logStart after it.
func (v *Verdict) Cover(logStart, localStart kafka.Offset) {
	if v.Start == kafka.NoOffset && errors.Is(v.Faults[0].Err, remote.ErrFormat) {
		return // a later release can read the manifest
	}
	v.LocalStart = localStart
	add := func(base, end kafka.Offset) {
		if base < end {
			v.Faults = append(v.Faults, Fault{Base: base, End: end,
				Err: fmt.Errorf("%w: the local log starts at offset %d", ErrUncovered, localStart)})
		}
	}
	if v.Start >= v.End {
		add(logStart, localStart)
		return
	}
	add(logStart, min(v.Start, localStart))
	add(max(v.End, logStart), localStart)
}

// Fault is a range of offsets [Base, End) that cannot be read. Both are NoOffset for the manifest.
type Fault struct {
	Base, End kafka.Offset
	// Err names the object, and satisfies IsCorruption unless it is ErrUncovered or env.ErrArchived.
	Err error
	// Object is the segment or page, or zero if the manifest has none for the range.
	Object remote.Entry
}

// Verify downloads and checks every segment. It fails only if it cannot finish the check.
func (r *Reader) Verify(t *task.Task, partitions []Partition) ([]Verdict, error) {
	verdicts := make([]Verdict, len(partitions))
	return verdicts, r.eachPartition(t, len(partitions), func(t *task.Task, i int) error {
		return r.verify(t, partitions[i], &verdicts[i])
	})
}

func (r *Reader) verify(t *task.Task, partition Partition, v *Verdict) error {
	*v = Verdict{Partition: partition.ID.Partition, Start: kafka.NoOffset, End: kafka.NoOffset,
		LocalStart: kafka.NoOffset}
	if partition.Err != nil {
		v.Faults = []Fault{{Base: kafka.NoOffset, End: kafka.NoOffset, Err: partition.Err}}
		return nil
	}
	m := partition.Manifest
	v.Start, v.End, v.Mirror = m.Start, m.End, m.Mirror
	for from, rereads := m.Start, 0; from < min(v.End, m.End); {
		pieces, err := r.next(t, m, from)
		if err != nil {
			return err
		}
		for _, p := range pieces {
			if p.err == nil && p.IsGap() {
				v.Gaps = append(v.Gaps, p.Entry)
			}
			if p.err == nil {
				v.Segments, v.Bytes, from, rereads = v.Segments+1, v.Bytes+p.Bytes, p.End, 0
				continue
			}
			current, err := r.supersede(t, m, p)
			if err != nil {
				return err
			} else if current == nil {
				v.Faults, from = append(v.Faults, Fault{max(p.Base, from), p.End, p.err, p.Entry}), p.End
				continue
			}
			if rereads++; rereads > rereadsMax {
				return errChanging(partition.ID)
			}
			m, from = current, max(from, current.Start)
			break
		}
	}
	return nil
}
