package controller

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
)

// AlterPartition decides an AlterPartition request, versions 2 to 3: a leader says who is in sync
// with it. The whole request is refused with STALE_BROKER_EPOCH if it comes from a process that has
// a successor. The errors of a partition, in this order:
//
//   - UNKNOWN_TOPIC_ID, UNKNOWN_TOPIC_OR_PARTITION;
//   - NOT_CONTROLLER: the leader knows of epochs that this controller does not (KAFKA-14154);
//   - FENCED_LEADER_EPOCH, INVALID_REQUEST for who does not lead, INVALID_UPDATE_VERSION;
//   - INVALID_REQUEST for replicas that cannot be in sync;
//   - INELIGIBLE_REPLICA for one that is fenced, stopping, impaired, or another process by now;
//   - NEW_LEADER_ELECTED: done, and with that another one leads.
//
// A leader that is not in its own list hands over, as it can't read its log. A replica that
// MayDisqualify itself does so by an empty list. Apache Kafka has no such requests: there,
// a broker reports a whole log directory. An entry with a LogReport is for unclean recovery.
//
// Source: KIP-497, KIP-841, KIP-903; Kafka's ReplicationControlManager.
func AlterPartition(v View, _ *kafka.Caller,
	request *kmsg.AlterPartitionRequest) ([]record.Record, *kmsg.AlterPartitionResponse) {
	response := request.ResponseKind().(*kmsg.AlterPartitionResponse)
	if len(request.Topics) == 0 {
		return nil, response
	}
	from := v.Image.Broker(kafka.BrokerID(request.BrokerID))
	if from == nil || from.Epoch != kafka.BrokerEpoch(request.BrokerEpoch) {
		response.ErrorCode = int16(kafka.ErrStaleBrokerEpoch)
		return nil, response
	}
	var records []record.Record
	for i := range request.Topics {
		asked := &request.Topics[i]
		topic := v.Image.TopicByID(asked.TopicID)
		answer := kmsg.NewAlterPartitionResponseTopic()
		answer.TopidID = asked.TopicID
		for j := range asked.Partitions {
			p := &asked.Partitions[j]
			result := kmsg.NewAlterPartitionResponseTopicPartition()
			result.Partition = p.Partition
			change, code := v.alterPartition(from.ID, topic, p)
			if change != nil {
				records = append(records, change)
			}
			if result.ErrorCode = int16(code); code == kafka.None || code == kafka.ErrNewLeaderElected {
				fillAltered(&result, topic.Partition(kafka.Partition(p.Partition)), change)
			}
			answer.Partitions = append(answer.Partitions, result)
		}
		response.Topics = append(response.Topics, answer)
	}
	return records, response
}

func (v View) alterPartition(from kafka.BrokerID, topic *image.Topic,
	asked *kmsg.AlterPartitionRequestTopicPartition) (*record.PartitionChangeRecord, kafka.ErrorCode) {
	if topic == nil {
		return nil, kafka.ErrUnknownTopicID
	}
	id := kafka.Partition(asked.Partition)
	old := topic.Partition(id)
	if old == nil {
		return nil, kafka.ErrUnknownTopicOrPartition
	}
	epoch, version := kafka.LeaderEpoch(asked.LeaderEpoch), kafka.PartitionEpoch(asked.PartitionEpoch)
	report, reports := logReportOf(asked)
	switch {
	case epoch > old.LeaderEpoch || version > old.PartitionEpoch:
		return nil, kafka.ErrNotController
	case epoch < old.LeaderEpoch:
		return nil, kafka.ErrFencedLeaderEpoch
	case reports:
		return v.changeOf(topic.ID, id, old).recoverPartition(from, report), kafka.None
	case resigns(from, old, asked):
		return v.changeOf(topic.ID, id, old).resign(from), kafka.None
	case len(asked.NewISR)+len(asked.NewEpochISR) == 0 && MayDisqualify(old, from):
		c := v.changeOf(topic.ID, id, old)
		c.disqualify(from)
		return c.record(), kafka.None
	case old.Leader != from:
		return nil, kafka.ErrInvalidRequest
	case version < old.PartitionEpoch:
		return nil, kafka.ErrInvalidUpdateVersion
	}
	c := v.changeOf(topic.ID, id, old)
	c.isr = requestedISR(asked)
	stays := slices.Contains(c.isr, from)
	for i, member := range c.isr {
		if !slices.Contains(old.Replicas, member) || slices.Contains(c.isr[:i], member) ||
			!stays && !slices.Contains(old.ISR, member) {
			return nil, kafka.ErrInvalidRequest
		}
	}
	recovering := record.LeaderRecoveryState(asked.LeaderRecoveryState) == record.Recovering
	if len(c.isr) == 0 || recovering && (!stays || len(c.isr) > 1 ||
		old.RecoveryState == record.Recovered) {
		return nil, kafka.ErrInvalidRequest
	}
	if !stays {
		c.gone, c.disqualified = from, from
	}
	for _, member := range asked.NewEpochISR {
		b := v.Image.Broker(kafka.BrokerID(member.BrokerID))
		if b == nil || !b.Active() || member.BrokerEpoch != -1 &&
			kafka.BrokerEpoch(member.BrokerEpoch) != b.Epoch {
			return nil, kafka.ErrIneligibleReplica
		}
	}
	if c.addsOffline() || c.rejectsImpairedJoiners() {
		return nil, kafka.ErrIneligibleReplica
	}
	c.recovered = !recovering
	change := c.record()
	if !stays && (change == nil || change.Leader == kafka.NoBroker) {
		return nil, kafka.ErrIneligibleReplica // rather a leader with a damaged log than none
	}
	if change != nil && change.Leader != record.LeaderUnchanged && change.Leader != from {
		return change, kafka.ErrNewLeaderElected
	}
	return change, kafka.None
}

func requestedISR(asked *kmsg.AlterPartitionRequestTopicPartition) (isr []kafka.BrokerID) {
	for _, member := range asked.NewISR {
		isr = append(isr, kafka.BrokerID(member))
	}
	for _, member := range asked.NewEpochISR {
		isr = append(isr, kafka.BrokerID(member.BrokerID))
	}
	return isr
}

// fillAltered tells how a partition is after a change, or is if there was none. The epochs follow
// from the record as they do when it is applied.
func fillAltered(result *kmsg.AlterPartitionResponseTopicPartition, old *image.Partition,
	change *record.PartitionChangeRecord) {
	leader, epoch, version, isr := old.Leader, old.LeaderEpoch, old.PartitionEpoch, old.ISR
	result.LeaderRecoveryState = int8(old.RecoveryState)
	if change != nil {
		version++
		if change.Leader != record.LeaderUnchanged {
			leader, epoch = change.Leader, epoch+1
		}
		if change.ISR != nil {
			isr = change.ISR
		}
		if change.RecoveryState != record.RecoveryUnchanged {
			result.LeaderRecoveryState = int8(change.RecoveryState)
		}
	}
	result.LeaderID, result.LeaderEpoch = int32(leader), int32(epoch)
	result.PartitionEpoch = int32(version)
	for _, id := range isr {
		result.ISR = append(result.ISR, int32(id))
	}
}
