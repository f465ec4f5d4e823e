package campaign

import (
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim/chance"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// deleteInVain wants to have a topic deleted where delete.topic.enable=false. It stays, and the
// scanner looks for it.
func (d *admin) deleteInVain(t *task.Task, op *chance.Stream, kept *topic) {
	request := kmsg.NewPtrDeleteTopicsRequest()
	request.SetVersion(between(op, 1, 6))
	request.TimeoutMillis = adminTimeoutMillis
	one := kmsg.NewDeleteTopicsRequestTopic()
	one.TopicID = kept.id
	if op.OneIn(2) {
		one.Topic, one.TopicID = &kept.name, kafka.TopicID{}
	}
	request.Topics, request.TopicNames = append(request.Topics, one), []string{kept.name}
	want := kafka.ErrTopicDeletionDisabled
	if request.Version < 3 {
		want = kafka.ErrInvalidRequest // the other one came later
	}
	_, response := d.call(t, request)
	if response != nil && d.run.lostController(response) {
		return
	}
	answer, ok := response.(*kmsg.DeleteTopicsResponse)
	if ok && (len(answer.Topics) != 1 || kafka.ErrorCode(answer.Topics[0].ErrorCode) != want) {
		d.complain("topics are not deleted, and DeleteTopics v%d of %s is answered with %+v",
			request.Version, kept.name, answer.Topics)
	}
}
