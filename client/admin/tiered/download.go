package tiered

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"

	"odradek/core/kafka"
	"odradek/core/remote"
	"odradek/core/task"
)

// receiptFile describes a downloaded partition, so that a repeated download can skip it.
const receiptFile = "odradek-download.json"

// topicName is Kafka's rule. "." and ".." are harmless, because the partition is appended.
var topicName = regexp.MustCompile(`^[a-zA-Z0-9._-]{1,249}$`)

// Target says where and how to download a topic.
type Target struct {
	// Dir gets a subdirectory Name-PARTITION for each partition. It is created if necessary.
	Dir, Name string
	// Verbatim keeps the leader epochs and, unless the topic is compacted, the producers and aborted
	// records. Another cluster would confuse those epochs and producer IDs with its own.
	Verbatim bool
}

// Receipt describes a partition's directory, which has the offsets [Start, End).
type Receipt struct {
	Topic     remote.ID       `json:"topic"`
	Partition kafka.Partition `json:"partition"`
	Verbatim  bool            `json:"verbatim"`
	Start     kafka.Offset    `json:"start"`
	End       kafka.Offset    `json:"end"`
	Bytes     int64           `json:"bytes"`
}

// Downloaded is the result for one partition.
type Downloaded struct {
	Receipt
	Path string
	// Existed is set if an earlier download had completed the directory.
	Existed bool
	// Err is set, and there is no directory, if the partition is damaged.
	Err error
}

// Plan validates the target, and finds the partitions that are already downloaded. It fails if
// anything else is in the way.
func (to Target) Plan(partitions []Partition) ([]Downloaded, error) {
	if !topicName.MatchString(to.Name) {
		return nil, fmt.Errorf("%q is not a valid topic name", to.Name)
	}
	plan := make([]Downloaded, len(partitions))
	for i, p := range partitions {
		want := Receipt{Topic: remote.ID(p.ID.Topic), Partition: p.ID.Partition, Verbatim: to.Verbatim}
		d := &plan[i]
		d.Receipt, d.Path = want, filepath.Join(to.Dir, fmt.Sprint(to.Name, "-", p.ID.Partition))
		if _, err := os.Lstat(d.Path); errors.Is(err, fs.ErrNotExist) {
			continue
		} else if err != nil {
			return nil, err
		}
		var found Receipt
		text, err := os.ReadFile(filepath.Join(d.Path, receiptFile))
		if err != nil || json.Unmarshal(text, &found) != nil || found.Topic != want.Topic ||
			found.Partition != want.Partition || found.Verbatim != want.Verbatim {
			return nil, fmt.Errorf("%s exists, and is not from the same download; remove it, or choose"+
				" another directory", d.Path)
		}
		d.Receipt, d.Existed = found, true
	}
	return plan, nil
}

// Download completes the result of Target.Plan for the same partitions. Each directory appears
// atomically. A damaged partition does not stop the others.
func (r *Reader) Download(t *task.Task, partitions []Partition, plan []Downloaded) error {
	return r.eachPartition(t, len(plan), func(t *task.Task, i int) (err error) {
		d, m := &plan[i], partitions[i].Manifest
		if d.Existed {
			return nil
		} else if d.Err = partitions[i].Err; d.Err != nil {
			return nil
		}
		// Segments of two manifests are never mixed: they could be compacted inconsistently.
		for range rereadsMax {
			if m, err = r.download(t, m, d); m == nil {
				return err
			}
		}
		return errChanging(partitions[i].ID)
	})
}

// download writes the records of a manifest. If that is outdated, it returns the current one.
func (r *Reader) download(t *task.Task, m *remote.Manifest, d *Downloaded) (
	_ *remote.Manifest, err error) {
	w, err := newLogWriter(d.Path, m, d.Receipt)
	if err != nil {
		return nil, err
	}
	defer w.discard()
	for from := m.Start; from < m.End; {
		pieces, err := r.next(t, m, from)
		if err != nil {
			return nil, err
		}
		for _, p := range pieces {
			if p.err != nil {
				current, err := r.supersede(t, m, p)
				if current == nil && err == nil {
					d.Err = p.err
				}
				return current, err
			}
			if r.onWorker(t, func() { err = w.add(&p) }); err != nil {
				return nil, err
			}
			from = p.End
		}
	}
	if r.onWorker(t, func() { err = w.commit() }); err == nil {
		d.Receipt = w.receipt
	}
	return nil, err
}
