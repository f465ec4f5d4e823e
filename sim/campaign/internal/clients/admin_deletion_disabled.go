package clients

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
)

// checkDeletionDisabled checks that DeleteTopics fails when delete.topic.enable=false.
// Scanner later verifies that the topic still exists.
func (a *admin) checkDeletionDisabled(t *task.Task, op *chance.Stream, kept *harness.Topic) {
	request := kmsg.NewPtrDeleteTopicsRequest()
	request.SetVersion(harness.DrawVersion(op, 1, 6))
	request.TimeoutMillis = harness.AdminTimeoutMillis
	one := kmsg.NewDeleteTopicsRequestTopic()
	one.TopicID = kept.ID
	if op.OneIn(2) {
		one.Topic, one.TopicID = &kept.Name, kafka.TopicID{}
	}
	request.Topics, request.TopicNames = append(request.Topics, one), []string{kept.Name}
	want := kafka.ErrTopicDeletionDisabled
	if request.Version < 3 {
		want = kafka.ErrInvalidRequest // older versions lack the specific error code
	}
	_, response := a.Call(t, request)
	if response != nil && a.Run.LostController(response) {
		return
	}
	reply, ok := response.(*kmsg.DeleteTopicsResponse)
	if ok && (len(reply.Topics) != 1 || kafka.ErrorCode(reply.Topics[0].ErrorCode) != want) {
		a.Fail("topic deletion is disabled, but DeleteTopics v%d for %s returned %+v",
			request.Version, kept.Name, reply.Topics)
	}
}
