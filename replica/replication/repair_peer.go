package replication

import (
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller"
	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/peer"
	"odradek/core/task"
)

const (
	// RepairReplicaID is Kafka's debugging replica ID. Leaders and followers return committed records
	// for it, and the fetch does not count as follower progress. Apache Kafka requires Read on the
	// topic, and serves only its open logs, not those that are offline or strays.
	RepairReplicaID = -2
	// repairTimeout is the timeout of a request to a peer.
	repairTimeout = 10 * time.Second
	// repairStepBytes is the most that a repair verifies or fetches at a time.
	repairStepBytes = 1 << 20
)

// repairSource reads another broker's replica of a partition.
type repairSource struct {
	*peer.Peer
	manager *Manager
	broker  kafka.BrokerID
	topic   string
	id      kafka.TopicPartition
	// epoch is the partition's leader epoch when the source was created.
	epoch kafka.LeaderEpoch
}

// source returns a source for a partition of the image, if the broker is up.
func (m *Manager) source(id kafka.TopicPartition, broker kafka.BrokerID) (repairSource, bool) {
	b, p := m.Image.Broker(broker), m.Image.Partition(id)
	if m.Node.Cluster == nil || b == nil || b.Fenced || p == nil {
		return repairSource{}, false
	}
	at, ok := b.Endpoint(m.Node.Cluster.Brokers)
	if !ok {
		return repairSource{}, false
	}
	address := env.Address(config.JoinHostPort(at.Host, at.Port))
	name := fmt.Sprintf("broker-%d-repair", m.Node.NodeID)
	return repairSource{m.dialer.NewBrokerPeer(address, name), m, broker,
		m.Image.TopicByID(id.Topic).Name, id, p.LeaderEpoch}, true
}

// fetch implements batchSource. Setting the broker epoch also requests batches above the high
// watermark; see fetch/repair.go.
func (s repairSource) fetch(t *task.Task, offset kafka.Offset, bytesMax int64) (
	batches []batch.Batch, highWatermark kafka.Offset, _ error) {
	q := kmsg.NewPtrFetchRequest()
	q.Version, q.SessionEpoch, q.ReplicaState.ID = fetchVersion, -1, RepairReplicaID
	q.ReplicaState.Epoch = int64(max(s.manager.BrokerEpoch(), 0))
	q.MaxBytes = int32(min(bytesMax, repairStepBytes))
	part := kmsg.NewFetchRequestTopicPartition()
	part.Partition, part.FetchOffset = int32(s.id.Partition), int64(offset)
	part.PartitionMaxBytes = q.MaxBytes
	q.Topics = []kmsg.FetchRequestTopic{{TopicID: s.id.Topic,
		Partitions: []kmsg.FetchRequestTopicPartition{part}}}
	s.Recycle()
	response, err := s.Request(t, q, t.Now().Plus(repairTimeout))
	if err != nil {
		return nil, 0, err
	}
	result := response.(*kmsg.FetchResponse)
	if len(result.Topics) != 1 || len(result.Topics[0].Partitions) != 1 {
		return nil, 0, badResponse("no partition, and error code %d", result.ErrorCode)
	}
	got := &result.Topics[0].Partitions[0]
	if got.ErrorCode != 0 {
		return nil, 0, fmt.Errorf("fetch offset %d: %w", offset, kafka.ErrorCode(got.ErrorCode))
	}
	batches = intactBatches(got.RecordBatches, offset)
	if len(batches) == 0 && len(got.RecordBatches) > 0 {
		return nil, 0, badResponse("the batch at offset %d is corrupt", offset)
	}
	return batches, kafka.Offset(got.HighWatermark), nil
}

// intactBatches returns the leading batches that are intact, in order and end after an offset.
func intactBatches(records []byte, offset kafka.Offset) (batches []batch.Batch) {
	for {
		b, more, err := batch.Next(records)
		if err != nil || b.Check() != nil || b.NextOffset() <= offset ||
			len(batches) > 0 && b.BaseOffset() < offset {
			return batches
		}
		batches, offset, records = append(batches, b), b.NextOffset(), more
	}
}

// fetchFromLog is like fetch, but fails unless the batches are from the peer's open log.
func (s repairSource) fetchFromLog(t *task.Task, offset kafka.Offset, bytesMax int64) (
	[]batch.Batch, kafka.Offset, error) {
	batches, highWatermark, err := s.fetch(t, offset, bytesMax)
	if err == nil && highWatermark < 0 {
		return nil, 0, fmt.Errorf("fetch offset %d: %w", offset, kafka.ErrKafkaStorageError)
	}
	return batches, highWatermark, err
}

// epochEnd returns the largest leader epoch up to the given one, and its end offset, in the log of
// a peer that leads the partition.
func (s repairSource) epochEnd(t *task.Task, epoch kafka.LeaderEpoch) (kafka.LeaderEpoch,
	kafka.Offset, error) {
	part := kmsg.NewOffsetForLeaderEpochRequestTopicPartition()
	part.Partition, part.CurrentLeaderEpoch = int32(s.id.Partition), int32(s.epoch)
	part.LeaderEpoch = int32(epoch)
	q := kmsg.NewPtrOffsetForLeaderEpochRequest()
	q.Version, q.ReplicaID = 4, int32(s.manager.Node.NodeID)
	q.Topics = []kmsg.OffsetForLeaderEpochRequestTopic{{Topic: s.topic,
		Partitions: []kmsg.OffsetForLeaderEpochRequestTopicPartition{part}}}
	response, err := s.Request(t, q, t.Now().Plus(repairTimeout))
	if err != nil {
		return 0, 0, err
	}
	result := response.(*kmsg.OffsetForLeaderEpochResponse)
	if len(result.Topics) != 1 || len(result.Topics[0].Partitions) != 1 {
		return 0, 0, errors.New("find the end of an epoch: the response lacks the partition")
	}
	got := &result.Topics[0].Partitions[0]
	if got.ErrorCode != 0 {
		return 0, 0, fmt.Errorf("find the end of an epoch: %w", kafka.ErrorCode(got.ErrorCode))
	}
	return kafka.LeaderEpoch(got.LeaderEpoch), kafka.Offset(got.EndOffset), nil
}

// logStart returns the local start offset of a peer that leads the partition. Earlier records are
// deleted or in remote storage, so no replica needs them.
func (s repairSource) logStart(t *task.Task) (kafka.Offset, error) {
	q := kmsg.NewPtrListOffsetsRequest()
	q.Version, q.ReplicaID = 6, int32(s.manager.Node.NodeID)
	part := kmsg.NewListOffsetsRequestTopicPartition()
	part.Partition, part.Timestamp = int32(s.id.Partition),
		int64(kafka.EarliestTimestamp)
	if m := s.manager; controller.ViewOf(m.Context).IsTiered(s.topic) {
		q.Version, part.Timestamp = 8, int64(kafka.EarliestLocalTimestamp)
	}
	part.CurrentLeaderEpoch = int32(s.epoch)
	q.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: s.topic,
		Partitions: []kmsg.ListOffsetsRequestTopicPartition{part}}}
	response, err := s.Request(t, q, t.Now().Plus(repairTimeout))
	if err != nil {
		return 0, err
	}
	result := response.(*kmsg.ListOffsetsResponse)
	if len(result.Topics) != 1 || len(result.Topics[0].Partitions) != 1 {
		return 0, errors.New("list offsets: the response lacks the partition")
	}
	got := &result.Topics[0].Partitions[0]
	if got.ErrorCode != 0 {
		return 0, fmt.Errorf("list offsets: %w", kafka.ErrorCode(got.ErrorCode))
	}
	return kafka.Offset(got.Offset), nil
}
