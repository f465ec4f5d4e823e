package restore

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/task"
)

// reportReplicas warns of the topics that need no more work, and keep another replication factor.
// That is no error, because the option may be meant for the topics that have failed.
func (p *Plan) reportReplicas(t *task.Task) {
	report := func(name string) {
		if err := p.checkReplicasApplied(t, name); err != nil {
			p.warnf("topic %s is not changed: %v", name, err)
		}
	}
	for _, topic := range p.Topics {
		if topic.Restored {
			report(topic.Name)
		}
	}
	for _, topic := range p.source.Topics {
		report(topic.Name)
	}
}

// checkReplicasApplied returns an error if the cluster has a topic, but not with the replication
// factor in the options.
func (p *Plan) checkReplicasApplied(t *task.Task, name string) error {
	topic := p.find(name)
	wanted := int(p.options.ReplicationFactor)
	if topic == nil || wanted <= 0 {
		return nil
	}
	factors, err := p.client.replicationFactors(t, topic)
	if err != nil {
		return err
	}
	for _, partition := range topic.Partitions {
		if n := factors[partition.Partition]; n != wanted {
			return fmt.Errorf("it already exists with a replication factor of %d; change that with "+
				"`odradek reassignments start`, or run this command without --replication-factor", n)
		}
	}
	return nil
}

// replicationFactors returns each partition's number of replicas after any reassignment. Metadata
// lists both the old and the new replicas of a moving partition, whose ISR is then incomplete.
func (c *Client) replicationFactors(t *task.Task, topic *kmsg.MetadataResponseTopic) (
	map[int32]int, error) {
	factors := map[int32]int{}
	var incomplete []int32
	for _, p := range topic.Partitions {
		factors[p.Partition] = len(p.Replicas)
		if len(p.ISR) < len(p.Replicas) {
			incomplete = append(incomplete, p.Partition)
		}
	}
	if len(incomplete) == 0 {
		return factors, nil
	}
	moving, err := c.reassignments(t, *topic.Topic, incomplete)
	if err != nil {
		return nil, err
	}
	later, err := c.metadata(t, *topic.Topic) // a reassignment may have ended before the listing
	if err != nil {
		return nil, err
	}
	for _, p := range later.Topics[0].Partitions {
		factors[p.Partition] = min(factors[p.Partition], len(p.Replicas))
	}
	for _, p := range moving {
		factors[p.Partition] = len(p.Replicas) - len(p.RemovingReplicas)
	}
	return factors, nil
}

// reassignments returns those of a topic's given partitions that are being reassigned.
func (c *Client) reassignments(t *task.Task, topic string, partitions []int32) (
	moving []kmsg.ListPartitionReassignmentsResponseTopicPartition, err error) {
	q := kmsg.NewPtrListPartitionReassignmentsRequest()
	q.TimeoutMillis = requestTimeoutMs
	q.Topics = []kmsg.ListPartitionReassignmentsRequestTopic{{Topic: topic, Partitions: partitions}}
	err = call(t, c, q, func(r *kmsg.ListPartitionReassignmentsResponse) error {
		if len(r.Topics) > 0 {
			moving = r.Topics[0].Partitions
		}
		return codeError(r.ErrorCode, r.ErrorMessage)
	})
	return moving, wrap(err, "list its reassignments")
}
