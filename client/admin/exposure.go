package admin

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/core/base/units"
	"odradek/core/protocol/statetopic"
)

// Backup says why a topic is uploaded to the object store.
type Backup string

// The kinds of backup.
const (
	BackupUnknown Backup = "unknown"
	BackupNone    Backup = "none"
	BackupTiered  Backup = "tiered"
	BackupState   Backup = "state"
)

// Exposure is what a topic would lose if all disks were lost now.
type Exposure struct {
	Topic  string
	Backup Backup
	// Records and Bytes are only local. Records counts offsets, and is -1 if it is unknown.
	Records, Bytes int64
	// Age is how long the oldest of them has waited for its upload.
	Age     time.Duration
	Overdue bool
	// Unknown counts the partitions that the figures omit.
	Unknown int
}

// IsUploaded reports whether the topic is known to be tiered or backed up.
func (e Exposure) IsUploaded() bool { return e.Backup == BackupTiered || e.Backup == BackupState }

// Exposures are sorted by topic.
type Exposures []Exposure

// ExposuresOf sums the leaders' logs. It omits the topics for which a restore has no use.
func ExposuresOf(topics kadm.TopicDetails, logOf func(string, int32) LogExtent) (all Exposures) {
	for _, topic := range topics.Sorted() {
		if kind := statetopic.Of(topic.Topic, ""); kind.IsBrokers() && !kind.IsBackedUp() {
			continue
		}
		e := Exposure{Topic: topic.Topic, Backup: BackupUnknown}
		for partition := range topic.Partitions {
			e.add(logOf(topic.Topic, partition))
		}
		all = append(all, e)
	}
	return all
}

func (e *Exposure) add(log LogExtent) {
	backup, records, bytes := BackupNone, log.Records(), log.Bytes
	if x := log.Exposure; x != nil {
		backup, records, bytes = BackupState, x.Records+x.Unchecked, x.Bytes
		e.Age = max(e.Age, time.Duration(x.AgeMs)*time.Millisecond)
		e.Overdue = e.Overdue || x.IsOverdue()
	}
	if log.Tiers != nil {
		backup = BackupTiered
	}
	// One partition without a backup decides for the topic.
	if log.Bytes >= 0 && e.Backup != BackupNone {
		e.Backup = backup
	}
	if bytes < 0 {
		e.Unknown++
		return
	}
	e.Bytes += bytes
	if records < 0 || e.Records < 0 {
		e.Records = -1
	} else {
		e.Records += records
	}
}

// Exposures returns the exposure of each topic after Survey, or SampleLogs and Probe.
func (h *Health) Exposures() Exposures {
	return ExposuresOf(h.Metadata.Topics, func(topic string, partition int32) LogExtent {
		if leader := h.Brokers[h.Metadata.Topics[topic].Partitions[partition].Leader]; leader != nil {
			if log, found := leader.Logs[PartitionID{topic, partition}]; found {
				return log
			}
		}
		return *unknownExtent()
	})
}

// UsesStore reports whether any topic is uploaded.
func (all Exposures) UsesStore() bool { return slices.ContainsFunc(all, Exposure.IsUploaded) }

// Summary returns a sentence about all topics.
func (all Exposures) Summary() string {
	var waiting, unprotected Exposure
	var names, losses []string
	var unknown int64
	for _, e := range all {
		unknown += int64(e.Unknown)
		if e.IsUploaded() {
			waiting.Records += e.Records
			waiting.Age = max(waiting.Age, e.Age)
		} else if e.Backup == BackupNone {
			unprotected.Bytes += e.Bytes
			names = append(names, e.Topic)
		}
	}
	if waiting.Records > 0 {
		losses = append(losses, fmt.Sprintf("up to %s not yet uploaded (oldest: %s)",
			units.Plural(waiting.Records, "record"), units.Duration(waiting.Age.Round(time.Second))))
	}
	if len(names) > 0 {
		losses = append(losses, fmt.Sprintf("%v in %s without a backup (%s)",
			units.ByteSize(unprotected.Bytes), units.Plural(int64(len(names)), "topic"),
			Abbreviate(names)))
	}
	if unknown > 0 {
		losses = append(losses, "an unknown amount in "+units.Plural(unknown, "partition"))
	}
	if len(losses) == 0 {
		return "Every record is in the object store."
	}
	return "Losing all disks now would lose " + strings.Join(losses, ", and ") + "."
}
