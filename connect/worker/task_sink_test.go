package worker

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/connect"
	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
)

// channelSink sends the values that it flushes to a channel. It rejects a record whose value is
// false, and hangs on one whose value is true.
type channelSink struct {
	task    *connect.Task
	buffer  []string
	flushed chan string
}

func newChannelSink() (connect.Plugin, chan string) {
	flushed := make(chan string, 100)
	return connect.Plugin{Name: "Channel",
		OpenSink: func(_ context.Context, t *connect.Task) (connect.Sink, error) {
			return &channelSink{task: t, flushed: flushed}, nil
		}}, flushed
}

func (s *channelSink) Write(ctx context.Context, records []connect.SinkRecord) error {
	for _, r := range records {
		switch r.Value.Data {
		case false:
			_ = s.task.Reject(r, errors.New("unwritable")) // ignoring the error must lose no record
		case true:
			<-ctx.Done()
		default:
			s.buffer = append(s.buffer, string(r.Origin.Value))
		}
	}
	return nil
}

func (s *channelSink) Flush(context.Context) error {
	for ; len(s.buffer) > 0; s.buffer = s.buffer[1:] {
		s.flushed <- s.buffer[0]
	}
	return nil
}

func (s *channelSink) Close() error { return nil }

func TestSinkFollowsItsTopics(t *testing.T) {
	f := newTaskFixture(t, nodetest.Topic("in1", 1), nodetest.Topic("bin1", 1))
	plugin, flushed := newChannelSink()
	f.produce("bin1", 0, "0")
	f.produce("in1", 0, "1")
	f.start(plugin, `topics.regex=in\d`, "consumer.override.auto.offset.reset=earliest")
	f.expect(flushed, "1")

	suite.Must(f.admin.CreatePartitions(f.ctx, 1, "in1"))
	f.cluster.WaitForISR("in1")
	f.produce("in1", 1, "2")
	f.expect(flushed, "2")

	f.cluster.CreateTopic("in2", 1)
	f.produce("in2", 0, "3")
	f.expect(flushed, "3")
	group := suite.Must(f.admin.DescribeGroups(f.ctx, "connect-c"))["connect-c"]
	f.equal(group.AssignedPartitions().Sorted(), "[{in1 [0 1]} {in2 [0]}]")

	suite.Must(f.admin.DeleteTopic(f.ctx, "in1"))
	f.cluster.CreateTopic("in1", 1)
	f.produce("in1", 0, "4", "5")
	f.expect(flushed, "4", "5")
}

func TestBadRecordsStopTheirTopicOrBecomeDeadLetters(t *testing.T) {
	f := newTaskFixture(t, nodetest.Topic("in", 1), nodetest.Topic("tiny", 1, "max.message.bytes=62"))
	plugin, flushed := newChannelSink()
	f.produce("in", 0, "1", "{", "false", "2")
	for range 2 {
		_, stop := f.start(plugin, "topics=in")
		f.contains(f.failedPart("topic in"), "in-0 offset 1: value.converter", "errors.tolerance")
		f.equal(stop(), "<nil>")
	}
	_, stop := f.start(plugin, "topics=in", "errors.tolerance=all",
		"errors.deadletterqueue.topic.name=dead", "errors.deadletterqueue.context.headers.enable=true")
	f.expect(flushed, "1", "2")
	f.equal([]any{stop(), f.records.Load(), f.rejected.Load()}, "[<nil> 2 2]")
	dead := f.consume("dead", 2)
	f.contains(fmt.Sprintf("%s %s", dead[0].Value, dead[0].Headers), "{ [{h v}",
		"{__connect.errors.topic in}", ".offset 1}", ".stage VALUE_CONVERTER}", "JsonConverter}")
	f.contains(fmt.Sprintf("%s", dead[1].Headers), ".connector.name c}", ".task.id 0}",
		".stage TASK_PUT}", ".class.name Channel}", ".exception.message unwritable}")

	f.produce("in", 0, "false")
	_, stop = f.start(plugin, "topics=in")
	f.contains(f.failedPart("topic in"), "in-0 offset 4: unwritable")
	f.equal(stop(), "<nil>")
	wait, _ := f.start(plugin, "topics=in", "errors.tolerance=all",
		"errors.deadletterqueue.topic.name=tiny")
	f.contains(wait(), "raise the topic's max.message.bytes")
}

func TestHungSinkFailsAndDeletedRecordsFollowTheResetPolicy(t *testing.T) {
	f := newTaskFixture(t, nodetest.Topic("in", 1))
	plugin, flushed := newChannelSink()
	f.produce("in", 0, "1")
	_, stop := f.start(plugin, "topics=in")
	f.expect(flushed, "1")
	f.equal(stop(), "<nil>")

	f.produce("in", 0, "true", "2")
	wait, _ := f.start(plugin, "topics=in", "consumer.override.max.poll.interval.ms=200")
	f.contains(wait(), "the sink took more than 200ms")

	suite.Must(f.admin.DeleteRecords(f.ctx, kadm.Offsets{"in": {0: {Topic: "in", At: 2}}}))
	wait, _ = f.start(plugin, "topics=in", "consumer.override.auto.offset.reset=none")
	f.contains(wait(), "in-0: offsets 1 to 1 were deleted")
	f.start(plugin, "topics=in", "consumer.override.auto.offset.reset=earliest")
	f.expect(flushed, "2")
	f.equal(f.losses.Load(), "1")
}
