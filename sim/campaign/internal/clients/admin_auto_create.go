package clients

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
)

// autoCreateAttempts limits the attempts to auto-create a topic.
const autoCreateAttempts = 20

// autoCreatedMax limits the number of auto-created topics.
const autoCreatedMax = 3

// autoCreateTopic requests a missing topic, as a producer does, until it is auto-created with the
// broker defaults.
func (a *admin) autoCreateTopic(t *task.Task, op *chance.Stream) {
	if a.autoCreated++; a.autoCreated > autoCreatedMax {
		return
	}
	topic := a.Run.Ledger.Add(fmt.Sprintf("used-%d", a.autoCreated), 1,
		check.Event(a.Run.Recorder.Stamp()))
	topic.Temporary, topic.AutoCreated = true, true
	for tries := 0; tries < autoCreateAttempts && topic.ID.IsZero() && !a.Run.Stopping; tries++ {
		request := kmsg.NewPtrMetadataRequest()
		request.SetVersion(harness.DrawVersion(op, 10, 13))
		request.AllowAutoTopicCreation = true
		one := kmsg.NewMetadataRequestTopic()
		one.Topic = &topic.Name
		request.Topics = append(request.Topics, one)
		call, response := a.Call(t, request)
		if response, ok := response.(*kmsg.MetadataResponse); ok && len(response.Topics) == 1 {
			a.handleAutoCreate(topic, &response.Topics[0], check.Event(call.Returned), tries == 0)
		}
		t.Sleep(a.Run.Shape.ThinkTime)
	}
}

// handleAutoCreate handles the Metadata response to an auto-creation attempt. Success on the first
// attempt proves that all shards know the topic. Success on a retry does not, because one shard may
// learn of the topic before the others.
func (a *admin) handleAutoCreate(topic *harness.Topic, response *kmsg.MetadataResponseTopic,
	now check.Event, first bool) {
	code := kafka.ErrorCode(response.ErrorCode)
	switch {
	case code == kafka.ErrUnknownTopicOrPartition: // the topic does not exist yet; the caller retries
	case code != kafka.None:
		if !a.Run.Tolerates(code) {
			a.FailOnLoss("topic %s was not auto-created: %v", topic.Name, code)
		}
	case len(response.Partitions) != 1 || len(response.Partitions[0].Replicas) != a.Run.Shape.Nodes:
		a.Fail("auto-created topic %s has unexpected partitions %+v", topic.Name,
			response.Partitions)
	case first:
		a.created(topic, response.TopicID, now)
	default:
		if problem := a.Run.Ledger.Confirm(topic, response.TopicID, now); problem != "" {
			a.FailOnLoss("%s", problem)
		}
	}
	a.Run.Sometimes(harness.TopicAutoCreated, code == kafka.None)
}
