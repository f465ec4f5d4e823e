package tiered

import (
	"errors"
	"fmt"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/protocol/ancestry"
	"odradek/core/remote"
	"odradek/core/task"
)

// skippedMin is the least number of offsets that a recovered partition skips. Nothing shows how far
// the lost log went, because consumers also keep positions in memory and in other systems. A
// partition with a million records per second takes almost three hours to write this many.
const skippedMin = 10_000_000_000

// ErrNotStored means that the bucket has no current copy of a topic.
var ErrNotStored = errors.New("the topic is neither tiered nor backed up in this store")

// Recovery replaces all replicas of a partition by its records in the bucket.
type Recovery struct {
	RepairPartition
	Manifest *remote.Manifest
	// Next is the offset of the next new record.
	Next kafka.Offset
}

// OfflinePartitions returns those of some partitions that have no leader, or whose leader has no
// usable log.
func OfflinePartitions(t *task.Task, partitions []RepairPartition) (offline []RepairPartition) {
	errs := make([]error, len(partitions))
	task.Each(t, "probe a partition", len(partitions), repairRequestsMax, func(t *task.Task, i int) {
		_, errs[i] = partitions[i].offset(t, kafka.LatestTimestamp)
	})
	for i, err := range errs {
		if isOffline(err) {
			offline = append(offline, partitions[i])
		}
	}
	return offline
}

// checkStored returns an error unless the partition's leaders may write to the bucket.
func (p *RepairPartition) checkStored(t *task.Task) error {
	bucket := p.Client.Bucket
	topic, err := bucket.Topic(t, remote.TopicPrefix(p.ID.Topic))
	if errors.Is(err, env.ErrNotExist) {
		return ErrNotStored
	} else if err != nil {
		return err
	}
	if topic.State != remote.Live && topic.State != remote.Restoring {
		return ErrNotStored
	}
	owner, err := bucket.Owner(t)
	if err != nil {
		return err
	}
	if kafka.TopicID(topic.ID) != p.ID.Topic || topic.Generation != owner.Generation {
		return errors.New("another cluster has claimed the store; see `odradek remote list`")
	}
	return nil
}

// PlanRecovery reads what the bucket has of the partition. It changes nothing.
func (p *RepairPartition) PlanRecovery(t *task.Task) (*Recovery, error) {
	if err := p.checkStored(t); err != nil {
		return nil, fmt.Errorf("recover %v: %w", p, err)
	}
	m, err := p.Client.Bucket.ManifestOrNew(t, p.ID)
	if IsCorruption(err) {
		err = fmt.Errorf("%w; first run `odradek remote repair %s`", err, p.Topic)
	}
	if err != nil {
		return nil, fmt.Errorf("recover %v: %w", p, err)
	}
	if m.Writer.Epoch > p.epoch {
		return nil, fmt.Errorf("recover %v: the bucket has leader epoch %d, but the cluster only %d; "+
			"delete the topic and run `odradek remote restore %s`", p, m.Writer.Epoch, p.epoch, p.Topic)
	}
	next := (max(m.End, p.lostEnd)/skippedMin + 2) * skippedMin
	return &Recovery{RepairPartition: *p, Manifest: m, Next: next}, nil
}

// Start has the controller elect a leader that recovers the partition. It fails if a replica has
// returned since the partition was described.
func (r *Recovery) Start(t *task.Task) error {
	err := r.accept(t, ancestry.Loss{Start: int64(r.Manifest.End), End: int64(r.Next), Tail: true})
	if err != nil {
		return fmt.Errorf("recover %v: %w", r, err)
	}
	return nil
}

// Await waits until the partition is served. The recovery continues after a timeout.
func (r *Recovery) Await(t *task.Task, timeout time.Duration) error {
	for deadline := t.Now().Plus(timeout); ; t.Sleep(retryPause) {
		err := r.checkServed(t)
		if err == nil {
			return nil
		}
		if t.Now() >= deadline {
			return fmt.Errorf("%v is not served yet (%w); see its leader's log. If its disk has failed, "+
				"restart the node without it and repeat the command", r, err)
		}
	}
}

func (r *Recovery) checkServed(t *task.Task) error {
	all, err := r.Client.Describe(t, r.Topic)
	if err != nil {
		return err
	}
	if int(r.ID.Partition) >= len(all) {
		return kafka.ErrUnknownTopicOrPartition
	}
	p := all[r.ID.Partition]
	// Unlike the high watermark, this does not wait for min.insync.replicas.
	_, end, err := p.epochEnd(t, p.epoch)
	if err == nil && end < r.Next {
		return kafka.ErrLeaderNotAvailable
	}
	return err
}
