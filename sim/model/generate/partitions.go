package generate

import (
	"odradek/core/kafka"
	"odradek/core/wire"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// partitionRequests generates admin requests about partition placement and leadership.
func (a *Generator) partitionRequests(key int16) kmsg.Request {
	switch key {
	case wire.KeyDescribeLogDirs:
		return a.describeLogDirs()
	case wire.KeyAlterReplicaLogDirs:
		return a.alterReplicaLogDirs()
	case wire.KeyElectLeaders:
		return a.electLeaders()
	case wire.KeyAlterPartitionReassignments:
		return a.alterReassignments()
	case wire.KeyListPartitionReassignments:
		return a.listReassignments()
	case wire.KeyDescribeQuorum:
		q := kmsg.NewPtrDescribeQuorumRequest()
		q.Topics = []kmsg.DescribeQuorumRequestTopic{{Topic: kafka.MetadataTopic,
			Partitions: make([]kmsg.DescribeQuorumRequestTopicPartition, 1)}}
		return q
	}
	return a.clusterRequests(key)
}

func (a *Generator) describeLogDirs() kmsg.Request {
	q := kmsg.NewPtrDescribeLogDirsRequest()
	for range a.draw.Below(3) {
		one := kmsg.NewDescribeLogDirsRequestTopic()
		one.Topic, one.Partitions = a.topicName(), a.partitions()
		q.Topics = append(q.Topics, one)
	}
	return q
}

func (a *Generator) alterReplicaLogDirs() kmsg.Request {
	q := kmsg.NewPtrAlterReplicaLogDirsRequest()
	dir := kmsg.NewAlterReplicaLogDirsRequestDir()
	dir.Dir = oneOf(a.draw, []string{a.state.Broker.LogDir, a.state.Broker.LogDir, "/elsewhere"})
	one := kmsg.NewAlterReplicaLogDirsRequestDirTopic()
	one.Topic, one.Partitions = a.topicName(), a.partitions()
	dir.Topics = append(dir.Topics, one)
	q.Dirs = append(q.Dirs, dir)
	return q
}

func (a *Generator) electLeaders() kmsg.Request {
	q := kmsg.NewPtrElectLeadersRequest()
	q.TimeoutMillis, q.ElectionType = enoughMillis, int8(a.draw.Below(2))
	for range a.draw.Below(3) {
		one := kmsg.NewElectLeadersRequestTopic()
		one.Topic, one.Partitions = a.topicName(), a.partitions()
		q.Topics = append(q.Topics, one)
	}
	return q
}

func (a *Generator) alterReassignments() kmsg.Request {
	q := kmsg.NewPtrAlterPartitionAssignmentsRequest()
	q.TimeoutMillis = enoughMillis
	one := kmsg.NewAlterPartitionAssignmentsRequestTopic()
	one.Topic = a.topicName()
	for _, number := range a.partitions() {
		p := kmsg.NewAlterPartitionAssignmentsRequestTopicPartition()
		p.Partition = number
		if !a.draw.OneIn(4) {
			p.Replicas = []int32{int32(a.state.Broker.ID)}
		}
		one.Partitions = append(one.Partitions, p)
		if a.draw.OneIn(8) {
			one.Partitions = append(one.Partitions, p) // duplicates are allowed
		}
	}
	q.Topics = append(q.Topics, one)
	return q
}

func (a *Generator) listReassignments() kmsg.Request {
	q := kmsg.NewPtrListPartitionReassignmentsRequest()
	q.TimeoutMillis = enoughMillis
	for range a.draw.Below(3) {
		one := kmsg.NewListPartitionReassignmentsRequestTopic()
		one.Topic, one.Partitions = a.topicName(), a.partitions()
		q.Topics = append(q.Topics, one)
	}
	return q
}
