package clients

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/task"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
)

// sendQuery sends a read-only request whose response gets only a sanity check.
func sendQuery(a *harness.Actor, t *task.Task, op *chance.Stream) {
	target, partition := a.DrawPartition(op)
	if target == nil {
		return
	}
	var request kmsg.Request
	conn := a.Client.Any(t)
	switch op.Below(8) {
	case 0:
		request = kmsg.NewPtrApiVersionsRequest()
		request.SetVersion(harness.DrawVersion(op, 0, 4))
	case 1:
		request = kmsg.NewPtrDescribeClusterRequest()
	case 2:
		request = kmsg.NewPtrDescribeLogDirsRequest()
		request.SetVersion(harness.DrawVersion(op, 1, 4))
	case 3:
		request = describeProducers(target, partition)
		conn = a.Client.Leader(t, target.Partition(partition))
	case 4:
		request = kmsg.NewPtrListConfigResourcesRequest()
	case 5:
		request = kmsg.NewPtrListPartitionReassignmentsRequest()
	case 6:
		describe := kmsg.NewPtrDescribeTopicPartitionsRequest()
		one := kmsg.NewDescribeTopicPartitionsRequestTopic()
		one.Topic = target.Name
		describe.Topics = append(describe.Topics, one)
		describe.ResponsePartitionLimit = 2
		request = describe
	default:
		find := kmsg.NewPtrFindCoordinatorRequest()
		find.SetVersion(4)
		find.CoordinatorKeys = []string{"group"}
		request = find
	}
	harness.Call(t, conn, request)
}

func describeProducers(target *harness.Topic, partition int32) kmsg.Request {
	request := kmsg.NewPtrDescribeProducersRequest()
	one := kmsg.NewDescribeProducersRequestTopic()
	one.Topic, one.Partitions = target.Name, []int32{partition}
	request.Topics = append(request.Topics, one)
	return request
}

// describeConfigs requests the configuration of a permanent topic.
func describeConfigs(a *harness.Actor, t *task.Task, op *chance.Stream) {
	if target, _ := a.DrawPartition(op); target != nil && !target.Temporary {
		CheckTopicConfigs(a, t, op, target)
	}
}
