package admin

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim/campaign/internal/history"
	"odradek/sim/campaign/internal/rpc"
	"odradek/sim/chance"
)

// checkDeletionDisabled checks that DeleteTopics fails when delete.topic.enable=false.
// clients.Scanner later verifies that the topic still exists.
func (a *admin) checkDeletionDisabled(t *task.Task, op *chance.Stream, kept *history.Topic) {
	request := kmsg.NewPtrDeleteTopicsRequest()
	request.SetVersion(rpc.DrawVersion(op, 1, 6))
	request.TimeoutMillis = rpc.AdminTimeoutMillis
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
