package model

import "github.com/twmb/franz-go/pkg/kmsg"

// handleTopics dispatches requests about topics, configs and the cluster.
func (k *Kafka) handleTopics(x *Exchange) kmsg.Response {
	switch q := x.Request.(type) {
	case *kmsg.CreateTopicsRequest:
		return k.createTopics(x, q)
	case *kmsg.DeleteTopicsRequest:
		return k.deleteTopics(x, q)
	case *kmsg.CreatePartitionsRequest:
		return k.createPartitions(q)
	case *kmsg.MetadataRequest:
		return k.metadata(x, q)
	case *kmsg.DescribeTopicPartitionsRequest:
		return k.describeTopicPartitions(x, q)
	case *kmsg.AlterConfigsRequest:
		return k.alterConfigs(q)
	case *kmsg.IncrementalAlterConfigsRequest:
		return k.incrementalAlterConfigs(q)
	case *kmsg.DescribeConfigsRequest:
		return k.describeConfigs(x, q)
	case *kmsg.ListConfigResourcesRequest:
		return k.listConfigResources(x, q)
	case *kmsg.DescribeClusterRequest:
		return k.describeCluster(x, q)
	case *kmsg.DescribeQuorumRequest:
		return k.describeQuorum(x, q)
	case *kmsg.DescribeLogDirsRequest:
		return k.describeLogDirs(x, q)
	case *kmsg.AlterReplicaLogDirsRequest:
		return k.alterReplicaLogDirs(q)
	case *kmsg.AlterUserSCRAMCredentialsRequest:
		return k.alterUserSCRAMCredentials(q)
	case *kmsg.ElectLeadersRequest:
		return k.electLeaders(x, q)
	case *kmsg.AlterPartitionAssignmentsRequest:
		return k.alterReassignments(q)
	case *kmsg.ListPartitionReassignmentsRequest:
		return k.listReassignments()
	}
	return k.handleCluster(x)
}
