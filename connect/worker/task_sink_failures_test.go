package worker

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/connect"
	"odradek/dev/testkit/suite"
	"odradek/netio/wait"
	"odradek/node/nodetest"
)

// hookSink is a channelSink that runs optional hooks first.
type hookSink struct {
	*channelSink
	resume func(*connect.SinkOffset)
	write  func(*connect.Task, connect.SinkRecord) error
	// holding makes the sink keep its records until it is closing, like an S3 sink's open object.
	holding bool
}

func (s hookSink) plugin() (connect.Plugin, chan string) {
	flushed := make(chan string, 100)
	return connect.Plugin{OpenSink: func(_ context.Context, t *connect.Task) (connect.Sink, error) {
		opened := s
		opened.channelSink = &channelSink{task: t, flushed: flushed}
		return opened, nil
	}}, flushed
}

func (s hookSink) Resume(_ context.Context, offsets []connect.SinkOffset) error {
	for i := 0; i < len(offsets) && s.resume != nil; i++ {
		s.resume(&offsets[i])
	}
	return nil
}

func (s hookSink) Write(ctx context.Context, records []connect.SinkRecord) error {
	for i := 0; i < len(records) && s.write != nil; i++ {
		if err := s.write(s.task, records[i]); err != nil {
			return err
		}
	}
	return s.channelSink.Write(ctx, records)
}

func (s hookSink) Flush(context.Context) error { return nil }

func (s hookSink) Checkpoint(ctx context.Context, consumed []connect.SinkOffset, closing bool) (
	[]connect.SinkOffset, error,
) {
	if s.holding && !closing {
		return nil, nil
	}
	return consumed, s.channelSink.Flush(ctx)
}

func (f *taskFixture) awaitRecovery(part string) {
	f.Helper()
	f.await("the recovery of "+part, func() bool {
		_, failed := f.parts.Load(part)
		return !failed
	})
}

func newACLFixture(t *testing.T, options ...nodetest.Option) *taskFixture {
	return newTaskFixture(t, append(options,
		nodetest.Setting("allow.everyone.if.no.acl.found", "true"),
		nodetest.Setting("authorizer.class.name",
			"org.apache.kafka.metadata.authorizer.StandardAuthorizer"))...)
}

// allowOnly denies all other operations on a topic until lift is called.
func (f *taskFixture) allowOnly(topic string, operation kadm.ACLOperation) (lift func()) {
	acl := kadm.NewACLs().Topics(topic).Allow("User:ANONYMOUS").AllowHosts("*").
		Operations(operation).ResourcePatternType(kadm.ACLPatternLiteral)
	f.equal(suite.Must(f.admin.CreateACLs(f.ctx, acl))[0].Err, "<nil>")
	return func() { suite.Must(f.admin.DeleteACLs(f.ctx, acl)) }
}

func TestRetriesOfATopicNeitherRepeatNorStarveOthers(t *testing.T) {
	suite.LongOnly(t)
	f := newTaskFixture(t, nodetest.Topic("bad", 1), nodetest.Topic("good", 1))
	var fixed atomic.Bool
	var writes [5]atomic.Int64
	write := func(t *connect.Task, r connect.SinkRecord) error {
		n := r.Value.Data.(int64)
		if writes[n].Add(1); n == 2 && !fixed.Load() {
			return t.Reject(r, errors.New("unwritable"))
		}
		return nil
	}
	plugin, flushed := hookSink{holding: true, write: write}.plugin()
	f.produce("bad", 0, "1", "2", "3")
	f.start(plugin, "topics=bad,good")
	f.expect(flushed, "1")
	f.produce("good", 0, "4")
	f.expect(flushed, "4")
	f.await("retries", func() bool { return writes[2].Load() >= 3 })
	f.contains(f.failedPart("topic bad"), "bad-0 offset 1: unwritable")
	fixed.Store(true)
	f.expect(flushed, "2", "3")
	f.awaitRecovery("topic bad")
	f.equal([]int64{writes[1].Load(), writes[3].Load(), writes[4].Load()}, "[2 1 1]")
}

func TestUnauthorizedTopicsStopAlone(t *testing.T) {
	suite.LongOnly(t)
	f := newACLFixture(t, nodetest.Topic("a", 1), nodetest.Topic("b", 1), nodetest.Topic("c", 1))
	plugin, flushed := hookSink{}.plugin()
	for i, topic := range []string{"a", "b", "c"} {
		f.produce(topic, 0, fmt.Sprint(i))
	}
	lifts := []func(){f.allowOnly("a", kadm.OpDescribe), f.allowOnly("b", kadm.OpCreate)}
	f.start(plugin, "topics=a,b,c")
	f.expect(flushed, "2")
	for i, part := range []string{"topic a", "topic b"} {
		f.contains(f.failedPart(part), "not authorized")
		lifts[i]()
		f.expect(flushed, fmt.Sprint(i))
		f.awaitRecovery(part)
	}
}

func TestDelayErrorPostponesAllTopics(t *testing.T) {
	suite.LongOnly(t)
	f := newTaskFixture(t, nodetest.Topic("a", 1), nodetest.Topic("b", 1))
	var notBefore time.Time
	plugin, flushed := hookSink{write: func(*connect.Task, connect.SinkRecord) error {
		if notBefore.IsZero() {
			notBefore = time.Now().Add(time.Second)
			return &connect.DelayError{Delay: time.Second, Err: errors.New("slow down")}
		} else if time.Now().Before(notBefore) {
			t.Error("retried early")
		}
		return nil
	}}.plugin()
	f.produce("a", 0, "1")
	f.produce("b", 0, "1")
	f.start(plugin, "topics=a,b")
	f.expect(flushed, "1", "1")
}

func TestKeepAliveExtendsACallUntilTheTaskStops(t *testing.T) {
	suite.LongOnly(t)
	f, outlasted := newTaskFixture(t, nodetest.Topic("in", 1)), new(atomic.Bool)
	// A pause of the process that is longer than this fails the task, whatever the call does.
	const pollInterval = 10 * time.Second
	plugin, _ := hookSink{write: func(t *connect.Task, _ connect.SinkRecord) (err error) {
		for began := time.Now(); err == nil; err = t.KeepAlive() {
			wait.Sleep(f.ctx, 10*time.Millisecond)
			if time.Since(began) > pollInterval+time.Second {
				outlasted.Store(true)
			}
		}
		return err
	}}.plugin()
	f.produce("in", 0, "1")
	_, stop := f.start(plugin, "topics=in",
		fmt.Sprint("consumer.override.max.poll.interval.ms=", pollInterval.Milliseconds()))
	f.await("a call that outlasts its timeout", outlasted.Load)
	f.equal([]any{stop(), f.records.Load()}, "[<nil> 0]")
}

func TestDeadLettersCannotGoToInternalTopics(t *testing.T) {
	suite.LongOnly(t)
	f := newTaskFixture(t, nodetest.Topic("in", 1))
	plugin, _ := newChannelSink()
	for _, topic := range []string{"offsets", "__consumer_offsets"} {
		wait, _ := f.start(plugin, "topics=in", "errors.deadletterqueue.topic.name="+topic)
		f.halts(wait(), topic+" stores the state")
	}
}
