package admin

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim/campaign/internal/history"
	"odradek/sim/campaign/internal/rpc"
	"odradek/sim/chance"
)

// deleteInVain wants to have a topic deleted where delete.topic.enable=false. It stays, and the
// scanner looks for it.
func (d *admin) deleteInVain(t *task.Task, op *chance.Stream, kept *history.Topic) {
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
		want = kafka.ErrInvalidRequest // the other one came later
	}
	_, response := d.Call(t, request)
	if response != nil && d.Run.LostController(response) {
		return
	}
	answer, ok := response.(*kmsg.DeleteTopicsResponse)
	if ok && (len(answer.Topics) != 1 || kafka.ErrorCode(answer.Topics[0].ErrorCode) != want) {
		d.Fail("topic deletion is disabled, but DeleteTopics v%d for %s returned %+v",
			request.Version, kept.Name, answer.Topics)
	}
}
