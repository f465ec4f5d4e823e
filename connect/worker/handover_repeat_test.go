package worker

import (
	"errors"
	"slices"
	"testing"

	"odradek/connect"
	"odradek/connect/internal/control"
	"odradek/dev/testkit/suite"
)

func TestASourceThatMovesToAnUnrelatedGroupHalts(t *testing.T) {
	suite.LongOnly(t)
	f, ctx := newFixture(t), t.Context()
	old := f.start(f.withProperties("group.id=g"))
	f.put(old, "in", "counter")
	f.produceUpTo("in", 1)
	f.await("[numbers]", func() any { return f.get(old, "in").Topics })
	suite.NoError(f, old.stop())
	for range 2 {
		f.fails(f.runConnector("counter name=in", nil).wait(), "--run --group g-run --json")
	}

	from := RunOffsets{f.config("", longSession), settings("counter name=in")}
	to := from
	from.Config.Group = "g-run"
	suite.NoError(f, to.Alter(ctx, suite.Must(from.Read(ctx))))
	f.runConnector("counter name=in", nil)
	f.produceUpTo("in", 2)

	f.runConnector("counter name=another", nil) // writes to the same topic
	f.produceUpTo("another", 2)
}

func TestAMovedSourceOfAnotherClassHaltsUntilItIsReset(t *testing.T) {
	suite.LongOnly(t)
	f, ctx := newFixture(t), t.Context()
	config := f.config("a", longSession)
	other := f.source()
	other.Name = "other"
	other.Settings = append(other.Settings, connect.Setting{Name: "topic"})
	config.Plugins = append(slices.Clip(config.Plugins), other)
	run := f.runConnector("counter name=in", nil)
	f.produceUpTo("in", 1)
	f.awaitActiveInRun("in")
	suite.NoError(f, run.stop())

	a := f.start(config)
	f.put(a, "in", "other topic=numbers")
	f.fails(errors.New(f.awaitHalt(a, "in").Error), "restore its class and topics")
	suite.NoError(f, a.SetState(ctx, "in", control.Stopped))
	suite.NoError(f, a.ResetOffsets(ctx, "in"))
	suite.NoError(f, a.SetState(ctx, "in", control.Running))
	f.awaitTasks(a, "in", "RUNNING@a:1")
}

func TestAMovedSinkHaltsAtARecreatedTopic(t *testing.T) {
	suite.LongOnly(t)
	f, ctx := newFixture(t), t.Context()
	a := f.worker("a")
	f.put(a, "in", "counter")
	f.produceUpTo("in", 1)
	run := f.runConnector("collector name=out topics=numbers", nil)
	f.awaitActiveInRun("out")
	suite.NoError(f, run.stop())
	f.deleteTopic("numbers")
	f.broker.CreateTopic("numbers", 1)

	f.put(a, "out", "collector topics=numbers")
	f.fails(errors.New(f.awaitHalt(a, "out").Error), "deleted and created again")
	suite.NoError(f, a.SetState(ctx, "out", control.Stopped))
	suite.NoError(f, a.ResetOffsets(ctx, "out"))
	suite.NoError(f, a.SetState(ctx, "out", control.Running))
	f.awaitTasks(a, "out", "RUNNING@a:1")
}

func TestASinkThatIsResetAfterAMoveStartsOver(t *testing.T) {
	suite.LongOnly(t)
	f, ctx := newFixture(t), t.Context()
	a := f.worker("a")
	f.put(a, "in", "counter")
	f.produceUpTo("in", 1)
	run := f.runConnector("collector name=out topics=numbers", nil)
	f.awaitActiveInRun("out")
	suite.NoError(f, run.stop())

	_, _, err := a.Put(ctx, "out", control.Stopped, replaceWith("collector topics=numbers"))
	suite.NoError(f, err, a.ResetOffsets(ctx, "out"))
	suite.NoError(f, a.SetState(ctx, "out", control.Running))
	f.awaitTasks(a, "out", "RUNNING@a:1")
}

// awaitActiveInRun waits until the status of a run lists the topic "numbers".
func (f *fixture) awaitActiveInRun(name string) {
	g := f.gateway(f.Context())
	f.await("[numbers]", func() any {
		found, _ := lookUpConnector(g, runLayout(foregroundGroup, name), name)
		return found.Topics
	})
}
