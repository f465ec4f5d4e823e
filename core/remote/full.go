package remote

import (
	"path"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

// SegmentsThrough lists up to 1,000 segments below a prefix that end at or before an offset. A full
// store rejects the write that normally precedes a deletion, so its users delete these first.
func (b *Bucket) SegmentsThrough(t *task.Task, prefix string, end kafka.Offset) (
	keys []string, err error) {
	err = b.List(t, prefix, false, func(e env.ObjectEntry) (bool, error) {
		name, ok := ParseName(path.Base(e.Key))
		if ok && name.Level == 0 && name.End <= end {
			keys = append(keys, e.Key)
		}
		return len(keys) < listedMax, nil
	})
	return keys, err
}
