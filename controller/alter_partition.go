package controller

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/protocol/wiretag"
)

// AlterPartition handles an AlterPartition request, versions 2 to 3, in which a leader proposes a
// new ISR. The whole request fails with STALE_BROKER_EPOCH if its broker epoch is not that of the
// sender's current registration. Partition errors are checked in this order:
//   - UNKNOWN_TOPIC_ID, UNKNOWN_TOPIC_OR_PARTITION;
//   - NOT_CONTROLLER: the leader has newer epochs than this controller (KAFKA-14154);
//   - FENCED_LEADER_EPOCH, INVALID_REQUEST if the sender is not the leader, INVALID_UPDATE_VERSION;
//   - INVALID_REQUEST for an invalid ISR;
//   - INELIGIBLE_REPLICA for a member that is fenced, shutting down, restarted, or in a full or
//     stalled log directory;
//   - NEW_LEADER_ELECTED: the change succeeded and moved the leadership.
//
// Odradek extends the request, because Kafka brokers can report only whole log directories as
// failed. A leader that cannot read its log gives up leadership by omitting itself from the ISR. A
// non-leader that has lost records sends an empty ISR to stop being a candidate for leader (see
// MayDisqualify). A replica of a leaderless partition attaches a LogReport, which describes its log
// for unclean recovery.
//
// After INELIGIBLE_REPLICA, the leader stops waiting for the replicas that it proposed to add. If
// the request is a retry (wiretag.Repeated), that error therefore bumps the partition epoch. A
// delayed earlier attempt then fails, and a deposed controller, whose successor may have accepted
// that attempt, cannot commit the rejection.
// A leader or controller that runs Apache Kafka lacks this protection.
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
		proposed := &request.Topics[i]
		topic := v.Image.TopicByID(proposed.TopicID)
		topicResult := kmsg.NewAlterPartitionResponseTopic()
		topicResult.TopidID = proposed.TopicID
		for j := range proposed.Partitions {
			p := &proposed.Partitions[j]
			result := kmsg.NewAlterPartitionResponseTopicPartition()
			result.Partition = p.Partition
			change, code := v.alterPartition(from.ID, topic, p)
			if change != nil {
				records = append(records, change)
				records = append(records, v.endPendingLoss(change)...)
			}
			_, repeated := wiretag.Read(&p.UnknownTags, wiretag.Repeated)
			if repeated && code == kafka.ErrIneligibleReplica {
				records = append(records, record.NewPartitionChange(topic.ID, kafka.Partition(p.Partition)))
			}
			if result.ErrorCode = int16(code); code == kafka.None || code == kafka.ErrNewLeaderElected {
				fillAltered(&result, topic.Partition(kafka.Partition(p.Partition)), change)
			}
			topicResult.Partitions = append(topicResult.Partitions, result)
		}
		response.Topics = append(response.Topics, topicResult)
	}
	return records, response
}

func (v View) alterPartition(from kafka.BrokerID, topic *image.Topic,
	proposed *kmsg.AlterPartitionRequestTopicPartition) (
	*record.PartitionChangeRecord, kafka.ErrorCode) {
	if topic == nil {
		return nil, kafka.ErrUnknownTopicID
	}
	id := kafka.Partition(proposed.Partition)
	old := topic.Partition(id)
	if old == nil {
		return nil, kafka.ErrUnknownTopicOrPartition
	}
	epoch, version := kafka.LeaderEpoch(proposed.LeaderEpoch),
		kafka.PartitionEpoch(proposed.PartitionEpoch)
	report, reports := logReportOf(proposed)
	switch {
	case epoch > old.LeaderEpoch || version > old.PartitionEpoch:
		return nil, kafka.ErrNotController
	case epoch < old.LeaderEpoch:
		return nil, kafka.ErrFencedLeaderEpoch
	case reports:
		return v.changeOf(topic.ID, id, old).recoverPartition(from, report), kafka.None
	case resigns(from, old, proposed):
		return v.changeOf(topic.ID, id, old).resign(from), kafka.None
	case len(proposed.NewISR)+len(proposed.NewEpochISR) == 0 && MayDisqualify(old, from):
		c := v.changeOf(topic.ID, id, old)
		c.disqualify(from)
		return c.record(), kafka.None
	case old.Leader != from:
		return nil, kafka.ErrInvalidRequest
	case version < old.PartitionEpoch:
		return nil, kafka.ErrInvalidUpdateVersion
	}
	c := v.changeOf(topic.ID, id, old)
	c.isr = requestedISR(proposed)
	stays := slices.Contains(c.isr, from)
	for i, member := range c.isr {
		if !slices.Contains(old.Replicas, member) || slices.Contains(c.isr[:i], member) ||
			!stays && !slices.Contains(old.ISR, member) {
			return nil, kafka.ErrInvalidRequest
		}
	}
	recovering := record.LeaderRecoveryState(proposed.LeaderRecoveryState) == record.Recovering
	if len(c.isr) == 0 || recovering && (!stays || len(c.isr) > 1 ||
		old.RecoveryState == record.Recovered) {
		return nil, kafka.ErrInvalidRequest
	}
	if !stays {
		c.gone, c.disqualified = from, from
	}
	for _, member := range proposed.NewEpochISR {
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
		// no other replica can lead, so keep the leader despite its bad log
		return nil, kafka.ErrIneligibleReplica
	}
	if change != nil && change.Leader != record.LeaderUnchanged && change.Leader != from {
		return change, kafka.ErrNewLeaderElected
	}
	return change, kafka.None
}

func requestedISR(proposed *kmsg.AlterPartitionRequestTopicPartition) (isr []kafka.BrokerID) {
	for _, member := range proposed.NewISR {
		isr = append(isr, kafka.BrokerID(member))
	}
	for _, member := range proposed.NewEpochISR {
		isr = append(isr, kafka.BrokerID(member.BrokerID))
	}
	return isr
}

// fillAltered sets result to the partition's state after change, which may be nil. It advances the
// epochs as applying the record does.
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
