package controller

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/protocol/ancestry"
	"odradek/core/remote"
)

// The controller records each loss that an operator accepts, so that applications can learn of it.
// A partition that has lost all replicas also gets a RECOVERING leader, and its loss is pending
// until that leader reports RECOVERED. Only this state lets a leader replace a missing log.
//
// An operator's unclean election sets the same state if no running broker has a log. It records no
// offsets, because nothing shows where the log ended.

// lostOffsetsMax bounds the size of the segment that stands for a loss.
const lostOffsetsMax = 1 << 44

// acceptLosses handles an ElectLeaders request with a remote.Acceptance. The result of each loss is
// at its index in the response.
func (v View) acceptLosses(name string, a remote.Acceptance) (
	records []record.Record, result kmsg.ElectLeadersResponseTopic) {
	result.Topic = name
	for _, loss := range a.Losses {
		id := kafka.TopicPartition{Topic: kafka.TopicID(a.Topic),
			Partition: kafka.Partition(loss.Partition)}
		var more []record.Record
		problem := plainFault(kafka.ErrRequestTimedOut)
		if len(records) < recordsPerRequestMax-1 {
			more, problem = v.acceptLoss(id, loss)
		}
		if problem == nil {
			v = v.with(more)
			records = append(records, more...)
		}
		result.Partitions = append(result.Partitions, electionResult(loss.Partition, problem))
	}
	return records, result
}

func (v View) acceptLoss(id kafka.TopicPartition, loss remote.AcceptedLoss) (
	[]record.Record, *fault) {
	p := v.Image.Partition(id)
	if p == nil {
		return nil, plainFault(kafka.ErrUnknownTopicOrPartition)
	}
	if loss.Start < 0 || loss.Start >= loss.End || loss.End-loss.Start > lostOffsetsMax {
		return nil, faultf(kafka.ErrInvalidRequest, "Invalid range of lost offsets.")
	}
	known := ancestry.LossesOf(v.Image.Config(image.ClusterResource()), id)
	repeated := slices.Contains(known.Losses, loss.Loss) && p.LeaderEpoch != loss.LeaderEpoch
	if repeated {
		return nil, nil
	}
	known.Add(loss.Loss)
	if !loss.Tail {
		return []record.Record{lossRecord(id, known)}, nil
	}
	c := v.changeOf(id.Topic, id.Partition, p)
	if problem := c.checkLost(loss); problem != nil {
		return nil, problem
	}
	change := c.electEmpty()
	if change == nil {
		return nil, faultf(kafka.ErrEligibleLeadersNotAvailable, "No broker is active.")
	}
	known.Pending = true
	return []record.Record{lossRecord(id, known), change}, nil
}

func lossRecord(id kafka.TopicPartition, losses ancestry.PartitionLosses) record.Record {
	r := &record.ConfigRecord{ResourceType: record.BrokerResource, Name: ancestry.LossSetting(id)}
	if value := losses.SettingValue(); value != "" {
		r.Value = &value
	}
	return r
}

// hasLostAllLogs reports whether some replicas are on active brokers, and each of those is offline
// or has reported that it has no usable log. It is false while an ISR or ELR member is down.
func (c *partitionChange) hasLostAllLogs() bool {
	anyActive := false
	for _, id := range c.replicas {
		report, reported := c.reportOf(id)
		if c.mayLead(id) && (!reported || report.End >= 0) {
			return false
		}
		if isCandidate(c.old, id) && !c.isActive(id) {
			return false
		}
		anyActive = anyActive || c.isActive(id)
	}
	return anyActive
}

func (c *partitionChange) isActive(id kafka.BrokerID) bool {
	b := c.view.Image.Broker(id)
	return b != nil && b.Active()
}

// startEmpty returns the records that let a replica lead without its log. hasLostAllLogs must hold.
func (c *partitionChange) startEmpty() []record.Record {
	id := kafka.TopicPartition{Topic: c.topic, Partition: c.id}
	known := ancestry.LossesOf(c.view.Image.Config(image.ClusterResource()), id)
	known.Pending = true
	return []record.Record{lossRecord(id, known), c.electEmpty()}
}

// withoutLosses appends the removal of the losses of each topic that records delete, as far as the
// limit on a request's records allows.
func (v View) withoutLosses(records []record.Record) []record.Record {
	settings := v.Image.Config(image.ClusterResource())
	for _, r := range records {
		removal, ok := r.(*record.RemoveTopicRecord)
		if !ok {
			continue
		}
		for i := range v.Image.TopicByID(removal.TopicID).Partitions() {
			id := kafka.TopicPartition{Topic: removal.TopicID, Partition: kafka.Partition(i)}
			name := ancestry.LossSetting(id)
			if _, found := settings.Get(name); found && len(records) < recordsPerRequestMax {
				records = append(records, &record.ConfigRecord{ResourceType: record.BrokerResource, Name: name})
			}
		}
	}
	return records
}

// checkLost returns an error if a running replica may have more records than the bucket.
func (c *partitionChange) checkLost(loss remote.AcceptedLoss) *fault {
	led := c.old.Leader != kafka.NoBroker
	if c.old.LeaderEpoch != loss.LeaderEpoch {
		return faultf(kafka.ErrFencedLeaderEpoch, "A replica may have returned. Check again.")
	}
	if led && len(c.old.ISR) > 1 {
		return faultf(kafka.ErrPolicyViolation, "The partition has several in-sync replicas. To replace"+
			" its log anyway, first reassign it to its leader alone.")
	}
	for _, id := range c.replicas {
		if led || !c.mayLead(id) {
			continue
		}
		report, reported := c.reportOf(id)
		if !reported {
			return faultf(kafka.ErrRequestTimedOut, "Broker %d has not reported its log yet.", id)
		}
		if int64(report.End) > loss.Start {
			return faultf(kafka.ErrPolicyViolation, "Broker %d has records up to offset %d, and the bucket"+
				" only up to %d. Run `odradek leaders elect --unclean --topic %s:%d` instead.", id,
				report.End, loss.Start, c.view.Image.TopicByID(c.topic).Name, c.id)
		}
	}
	return c.view.checkNodesKeepAncestry()
}

// electEmpty elects a leader that needs no log. If no replica is on an active broker, it moves the
// partition to other brokers. It returns nil if there are none.
func (c *partitionChange) electEmpty() *record.PartitionChangeRecord {
	img := c.view.Image
	change := record.NewPartitionChange(c.topic, c.id)
	at := slices.IndexFunc(c.replicas, c.mayLead)
	if at < 0 {
		at = slices.IndexFunc(c.replicas, c.isActive)
	}
	if at < 0 {
		at = 0
		c.replicas = c.substitutes()
		if len(c.replicas) == 0 {
			return nil
		}
		change.Replicas = c.replicas
		change.AddingReplicas = []kafka.BrokerID{}
		change.RemovingReplicas = []kafka.BrokerID{}
	}
	change.Leader = c.replicas[at]
	change.ISR = []kafka.BrokerID{change.Leader}
	change.RecoveryState = record.Recovering
	if len(c.old.ELR)+len(c.old.LastKnownELR) > 0 {
		change.ELR = []kafka.BrokerID{}
		change.LastKnownELR = []kafka.BrokerID{}
	}
	if !TracksDirectories(img) {
		return change
	}
	for _, id := range c.replicas {
		dir := c.old.Directory(id)
		if !slices.Contains(c.old.Replicas, id) || (id == change.Leader && !c.mayLead(id)) {
			dir = defaultDirectory(img.Broker(id))
		}
		change.Directories = append(change.Directories, dir)
	}
	return change
}

// substitutes replaces as many replicas as possible by active brokers. The others stay assigned, so
// that the partition keeps its replication factor.
func (c *partitionChange) substitutes() []kafka.BrokerID {
	var active []kafka.BrokerID
	for b := range c.view.Image.Brokers() {
		if b.Active() {
			active = append(active, b.ID)
		}
	}
	if len(active) == 0 {
		return nil
	}
	first := (int(c.topic[0]) + int(c.id)) % len(active)
	count := max(len(c.replicas)-len(c.removing), 1)
	return slices.Concat(active[first:], active[:first], c.replicas)[:count]
}

// endPendingLoss returns the record that must follow a change, if that ends a pending loss.
func (v View) endPendingLoss(change *record.PartitionChangeRecord) []record.Record {
	if change.RecoveryState != record.Recovered {
		return nil
	}
	id := kafka.TopicPartition{Topic: change.TopicID, Partition: change.PartitionID}
	known := ancestry.LossesOf(v.Image.Config(image.ClusterResource()), id)
	if !known.Pending {
		return nil
	}
	known.Pending = false
	return []record.Record{lossRecord(id, known)}
}
