package worker

import (
	"errors"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/connect"
	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
)

func (f *taskFixture) halts(err error, text string) {
	f.Helper()
	f.contains(err, text)
	f.equal(errors.As(err, new(*connect.HaltError)), "true")
}

func (f *taskFixture) recreate(topic string) {
	suite.Must(f.admin.DeleteTopic(f.ctx, topic))
	f.cluster.CreateTopic(topic, 1)
}

// awaitOffset waits until the sink has committed an offset in partition 0 of the topic "in".
func (f *taskFixture) awaitOffset(offset int64) (committed kadm.Offsets) {
	f.Helper()
	f.await("a commit", func() bool {
		fetched, _ := f.admin.FetchOffsets(f.ctx, "connect-c")
		committed = fetched.Offsets()
		o, found := committed.Lookup("in", 0)
		return found && o.At == offset
	})
	return committed
}

func (f *taskFixture) commit(offsets kadm.Offsets) {
	f.Helper()
	f.equal(f.admin.CommitAllOffsets(f.ctx, "connect-c", offsets), "<nil>")
}

func at(offset int64) kadm.Offsets { return kadm.Offsets{"in": {0: {Topic: "in", At: offset}}} }

func TestOffsetIsAdoptedAndThenTiedToItsTopic(t *testing.T) {
	suite.LongOnly(t)
	f := newTaskFixture(t, nodetest.Topic("in", 1))
	plugin, flushed := newChannelSink()
	f.produce("in", 0, "1", "2")
	f.commit(at(1)) // without a topic ID
	_, stop := f.start(plugin, "topics=in")
	f.expect(flushed, "2")
	stale := f.awaitOffset(2)
	f.equal(stop(), "<nil>")

	f.recreate("in")
	f.produce("in", 0, "3", "4", "5")
	f.commit(stale)
	f.staysHalted("deleted and created again", plugin)
	f.start(plugin, "topics=in", "consumer.override.auto.offset.reset=earliest")
	f.expect(flushed, "3", "4", "5")
	f.equal(f.losses.Load(), "1")
}

func TestLatestSkipsOnlyWhatPrecedesTheFirstStart(t *testing.T) {
	suite.LongOnly(t)
	f := newTaskFixture(t, nodetest.Topic("in", 1))
	plugin, flushed := newChannelSink()
	run := func(offset int64, want ...string) {
		_, stop := f.start(plugin, "topics=in", "consumer.override.auto.offset.reset=latest")
		f.expect(flushed, want...)
		f.awaitOffset(offset)
		f.equal(stop(), "<nil>")
	}
	f.produce("in", 0, "1")
	run(1)
	suite.Must(f.admin.CreatePartitions(f.ctx, 1, "in"))
	f.cluster.WaitForISR("in")
	f.produce("in", 1, "2")
	run(1, "2")
	f.recreate("in")
	f.produce("in", 0, "3", "4")
	run(2, "3", "4")
}

func TestOffsetPastTheEndHaltsUntilItIsAltered(t *testing.T) {
	suite.LongOnly(t)
	f := newTaskFixture(t, nodetest.Topic("in", 1))
	plugin, flushed := hookSink{}.plugin()
	f.commit(at(1))
	for range 2 { // the second time, the log has grown past the offset
		wait, _ := f.start(plugin, "topics=in")
		f.halts(wait(), "in-0: offset 1 was past the end")
		f.produce("in", 0, "1", "2")
	}
	f.commit(at(0))
	f.start(plugin, "topics=in")
	f.expect(flushed, "1")
}

func TestTargetAheadOfTheGroupMustMatchTheLog(t *testing.T) {
	suite.LongOnly(t)
	f := newTaskFixture(t, nodetest.Topic("in", 1))
	f.produce("in", 0, "1", "2", "3")
	written := f.consume("in", 3)[1].Timestamp
	target := func(last int64, skew time.Duration) (connect.Plugin, chan string) {
		f.commit(at(1))
		return hookSink{resume: func(o *connect.SinkOffset) {
			o.Offset, o.LastOffset, o.LastTime = last+1, last, written.Add(skew)
		}}.plugin()
	}
	for _, last := range []int64{1, 9} { // replaced, and past the end
		plugin, _ := target(last, time.Millisecond)
		wait, _ := f.start(plugin, "topics=in")
		f.halts(wait(), "may lack the topic's records from offset 1")
		f.awaitOffset(1)
	}
	for range 2 { // the second time, retention has deleted the record
		plugin, flushed := target(1, 0)
		_, stop := f.start(plugin, "topics=in")
		f.expect(flushed, "3")
		f.equal(stop(), "<nil>")
		suite.Must(f.admin.DeleteRecords(f.ctx, at(2)))
	}
}

func TestRestoredTargetHaltsOnlyIfItsRecordsAreGone(t *testing.T) {
	suite.LongOnly(t)
	f, stored := newTaskFixture(t, nodetest.Topic("in", 1)), int64(0)
	plugin, flushed := hookSink{resume: func(o *connect.SinkOffset) { o.Offset = stored }}.plugin()
	f.produce("in", 0, "1", "{")
	_, stop := f.start(plugin, "topics=in", "errors.tolerance=all")
	f.awaitOffset(2)
	f.equal(stop(), "<nil>")
	suite.Must(f.admin.DeleteRecords(f.ctx, at(2)))
	f.produce("in", 0, "2")
	for range 2 {
		wait, _ := f.start(plugin, "topics=in")
		f.halts(wait(), "the target continues at offset 0")
	}
	stored = 1 // only the skipped record is missing
	f.start(plugin, "topics=in")
	f.expect(flushed, "1", "2")
	f.equal(f.losses.Load(), "0")
}

func TestDeletedTopicIsFlushedAndFailsUntilItExists(t *testing.T) {
	suite.LongOnly(t)
	f := newTaskFixture(t, nodetest.Topic("in", 1))
	plugin, flushed := hookSink{holding: true}.plugin()
	f.produce("in", 0, "1")
	f.start(plugin, "topics=in")
	f.await("a write", func() bool { return f.TopicID("in") != [16]byte{} })
	suite.Must(f.admin.DeleteTopic(f.ctx, "in"))
	f.expect(flushed, "1")
	f.contains(f.failedPart("topic in"), "does not exist")
	f.cluster.CreateTopic("in", 1)
	f.awaitRecovery("topic in")
}

func TestOnlyTheOffsetThatLatestChoseIsInitial(t *testing.T) {
	suite.LongOnly(t)
	f, initial := newTaskFixture(t, nodetest.Topic("in", 1)), make(chan bool, 100)
	plugin, _ := hookSink{resume: func(o *connect.SinkOffset) { initial <- o.Initial }}.plugin()
	for i, want := range []string{"true", "false"} {
		_, stop := f.start(plugin, "topics=in", "consumer.override.auto.offset.reset=latest")
		f.equal(<-initial, want)
		f.produce("in", 0, "1")
		f.awaitOffset(int64(i + 1))
		f.equal(stop(), "<nil>")
		for len(initial) > 0 { // from a restart of the task
			<-initial
		}
	}
}

func TestDeletedTopicOfAPatternWarns(t *testing.T) {
	suite.LongOnly(t)
	f := newTaskFixture(t, nodetest.Topic("in", 1))
	plugin, _ := newChannelSink()
	f.produce("in", 0, "1")
	f.start(plugin, "topics.regex=i.")
	f.awaitOffset(1)
	suite.Must(f.admin.DeleteTopic(f.ctx, "in"))
	f.await("a warning", func() bool { return f.warned("a consumed topic was deleted") })
}
