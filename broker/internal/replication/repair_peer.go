package replication

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/peer"
	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/config"
	"odradek/core/task"
)

const (
	// RepairReplicaID is Kafka's debugging replica ID. Leaders and followers return committed records
	// for it, and the fetch does not count as follower progress.
	RepairReplicaID = -2
	// repairTimeout is the timeout of a request to a peer.
	repairTimeout = 10 * time.Second
	// patchBytesMax is the largest range that is overwritten in place; it is held in memory.
	patchBytesMax = 32 << 20
	// patchFetchBytesMin is the smallest fetch from a peer.
	patchFetchBytesMin = 32 << 10
	// repairStepBytes is the most that a repair verifies or fetches at a time.
	repairStepBytes = 1 << 20
)

// repairSource reads another broker's replica of a partition.
type repairSource struct {
	*peer.Peer
	hosted *partition
}

func (r *repair) source(id kafka.BrokerID) (repairSource, bool) {
	s := r.hosted.manager
	b := s.Image.Broker(id)
	if b == nil || b.Fenced || id == s.Node.NodeID || r.ended() {
		return repairSource{}, false
	}
	at, ok := b.Endpoint(s.Node.Cluster.Brokers)
	if !ok {
		return repairSource{}, false
	}
	address := env.Address(config.JoinHostPort(at.Host, at.Port))
	name := fmt.Sprintf("broker-%d-repair", s.Node.NodeID)
	return repairSource{s.dialer.NewBrokerPeer(address, name), r.hosted}, true
}

// patch overwrites a corrupt range with the first copy that fits.
func (r *repair) patch(t *task.Task, c *log.Corruption) error {
	h, s := r.hosted, r.hosted.manager
	p, err := s.Image.Partition(h.Partition), errNoPeer
	if p == nil {
		return err
	} else if c.Length > patchBytesMax {
		return fmt.Errorf("%d bytes are too many to overwrite in place", c.Length)
	}
	for _, id := range p.Replicas {
		from, ok := r.source(id)
		if !ok {
			continue
		}
		var copies []batch.Batch
		copies, err = from.copiesOf(t, c)
		from.Close()
		if err == nil {
			err = h.Log.Repair(t, c, copies)
		}
		if errors.Is(err, log.ErrInterrupted) {
			return nil
		} else if err == nil {
			s.repairs.Patched++
			s.World.Log.Info("repaired a corrupt batch from a peer", h.LogAttrs("file", c.File,
				"offset", c.Offset, "bytes", c.Length, "broker", id)...)
			return nil
		} else if failed := h.Dir.Journal.Failed(); failed != nil {
			h.Dir.Fail(failed)
		}
		err = fmt.Errorf("copy from broker %d: %w", id, err)
	}
	return err
}

// copiesOf fetches the peer's batches for the offsets of a corrupt range.
func (p repairSource) copiesOf(t *task.Task, c *log.Corruption) (copies []batch.Batch, _ error) {
	size := 0
	for offset := max(c.Offset, p.hosted.Log.LogStartOffset()); offset < c.End; {
		batches, _, err := p.fetch(t, offset, max(c.Length, patchFetchBytesMin))
		if err != nil {
			return nil, err
		} else if len(batches) == 0 {
			return nil, fmt.Errorf("offset %d is not committed there", offset)
		}
		for _, b := range batches {
			if offset = b.NextOffset(); b.BaseOffset() < c.End {
				copies, size = append(copies, slices.Clone(b)), size+len(b)
			}
		}
		if size > patchBytesMax {
			return nil, log.ErrDifferentCopy
		}
	}
	return copies, nil
}

// fetch returns intact batches from an offset on, valid until the next request, and the peer's
// high watermark.
func (p repairSource) fetch(t *task.Task, offset kafka.Offset, bytesMax int64) (
	batches []batch.Batch, highWatermark kafka.Offset, _ error) {
	q := kmsg.NewPtrFetchRequest()
	q.Version, q.SessionEpoch, q.ReplicaState.ID = fetchVersion, -1, RepairReplicaID
	q.MaxBytes = int32(min(bytesMax, repairStepBytes))
	part := kmsg.NewFetchRequestTopicPartition()
	part.Partition, part.FetchOffset = int32(p.hosted.Partition.Partition), int64(offset)
	part.PartitionMaxBytes = q.MaxBytes
	q.Topics = []kmsg.FetchRequestTopic{{TopicID: p.hosted.Partition.Topic,
		Partitions: []kmsg.FetchRequestTopicPartition{part}}}
	p.Recycle()
	response, err := p.Ask(t, q, t.Now().Plus(repairTimeout))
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
	for rest := got.RecordBatches; len(rest) > 0; {
		b, more, err := batch.Next(rest)
		if err != nil || b.Check() != nil || b.NextOffset() <= offset ||
			len(batches) > 0 && b.BaseOffset() < offset {
			break
		}
		batches, offset, rest = append(batches, b), b.NextOffset(), more
	}
	if len(batches) == 0 && len(got.RecordBatches) > 0 {
		return nil, 0, badResponse("the batch at offset %d is corrupt", offset)
	}
	return batches, kafka.Offset(got.HighWatermark), nil
}

// logStart returns the log start offset of a peer that leads the partition.
func (p repairSource) logStart(t *task.Task) (kafka.Offset, error) {
	q := kmsg.NewPtrListOffsetsRequest()
	q.Version, q.ReplicaID = 6, int32(p.hosted.manager.Node.NodeID)
	part := kmsg.NewListOffsetsRequestTopicPartition()
	part.Partition, part.Timestamp = int32(p.hosted.Partition.Partition),
		int64(kafka.EarliestTimestamp)
	part.CurrentLeaderEpoch = int32(p.hosted.Epoch())
	q.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: p.hosted.Topic,
		Partitions: []kmsg.ListOffsetsRequestTopicPartition{part}}}
	response, err := p.Ask(t, q, t.Now().Plus(repairTimeout))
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
