package admin

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/sim/campaign/internal/coverage"
	"odradek/sim/campaign/internal/history"
	"odradek/sim/campaign/internal/rpc"
	"odradek/sim/chance"
)

// useTriesMax limits the attempts to auto-create a topic.
const useTriesMax = 20

// usedTopicsMax limits the number of auto-created topics.
const usedTopicsMax = 3

// useTopic requests a missing topic, as a producer does, until it is auto-created with the broker
// defaults.
func (d *admin) useTopic(t *task.Task, op *chance.Stream) {
	if d.used++; d.used > usedTopicsMax {
		return
	}
	made := d.Run.Ledger.Add(fmt.Sprintf("used-%d", d.used), 1, check.Event(d.Run.Recorder.Stamp()))
	made.Temporary, made.AutoCreated = true, true
	for tries := 0; tries < useTriesMax && made.ID.IsZero() && !d.Run.Stopping; tries++ {
		request := kmsg.NewPtrMetadataRequest()
		request.SetVersion(rpc.DrawVersion(op, 10, 13))
		request.AllowAutoTopicCreation = true
		one := kmsg.NewMetadataRequestTopic()
		one.Topic = &made.Name
		request.Topics = append(request.Topics, one)
		call, response := d.Call(t, request)
		if answer, ok := response.(*kmsg.MetadataResponse); ok && len(answer.Topics) == 1 {
			d.tookToUse(made, &answer.Topics[0], check.Event(call.Returned), tries == 0)
		}
		t.Sleep(d.Run.Shape.ThinkTime)
	}
}

// tookToUse handles the response to an auto-creation. A retry may reach a shard that learned of the
// topic before the others.
func (d *admin) tookToUse(made *history.Topic, answer *kmsg.MetadataResponseTopic, now check.Event,
	first bool) {
	code := kafka.ErrorCode(answer.ErrorCode)
	switch {
	case code == kafka.ErrUnknownTopicOrPartition: // retry
	case code != kafka.None:
		if !d.Run.Tolerates(code) {
			d.FailOnLoss("topic %s was not auto-created: %v", made.Name, code)
		}
	case len(answer.Partitions) != 1 || len(answer.Partitions[0].Replicas) != d.Run.Shape.Nodes:
		d.Fail("auto-created topic %s has unexpected partitions %+v", made.Name,
			answer.Partitions)
	case first:
		d.created(made, answer.TopicID, now)
	default:
		if wrong := d.Run.Ledger.Confirm(made, answer.TopicID, now); wrong != "" {
			d.FailOnLoss("%s", wrong)
		}
	}
	d.Run.Sometimes(coverage.TopicAutoCreated, code == kafka.None)
}
