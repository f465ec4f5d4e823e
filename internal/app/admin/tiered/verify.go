package tiered

import (
	"odradek/core/kafka"
	"odradek/core/task"
)

// Verdict is the result of verifying a partition.
type Verdict struct {
	Partition kafka.Partition
	// Start and End delimit the offsets of the manifest that was read first. They are NoOffset if that
	// is unreadable.
	Start, End kafka.Offset
	// Segments and Bytes count the intact segments. Those that expired meanwhile are not checked.
	Segments, Bytes int64
	Faults          []Fault
}

// Fault is a range of offsets [Base, End) that cannot be read. Both are NoOffset for the manifest.
type Fault struct {
	Base, End kafka.Offset
	// Err names the object, and satisfies IsDamage.
	Err error
}

// Verify downloads and checks every segment. It fails only if it cannot finish the check.
func (r *Reader) Verify(t *task.Task, partitions []Partition) ([]Verdict, error) {
	verdicts := make([]Verdict, len(partitions))
	return verdicts, r.eachPartition(t, len(partitions), func(t *task.Task, i int) error {
		return r.verify(t, partitions[i], &verdicts[i])
	})
}

func (r *Reader) verify(t *task.Task, partition Partition, v *Verdict) error {
	*v = Verdict{Partition: partition.ID.Partition, Start: kafka.NoOffset, End: kafka.NoOffset}
	if partition.Err != nil {
		v.Faults = []Fault{{kafka.NoOffset, kafka.NoOffset, partition.Err}}
		return nil
	}
	m := partition.Manifest
	v.Start, v.End = m.Start, m.End
	for from, rereads := m.Start, 0; from < min(v.End, m.End); {
		pieces, err := r.next(t, m, from)
		if err != nil {
			return err
		}
		for _, p := range pieces {
			if p.err == nil {
				v.Segments, v.Bytes, from, rereads = v.Segments+1, v.Bytes+p.Bytes, p.End, 0
				continue
			}
			current, err := r.supersede(t, m, p)
			if err != nil {
				return err
			} else if current == nil {
				v.Faults, from = append(v.Faults, Fault{max(p.Base, from), p.End, p.err}), p.End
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
