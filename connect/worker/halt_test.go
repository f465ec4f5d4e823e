package worker

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/connect"
	"odradek/connect/internal/control"
	"odradek/connect/internal/herder"
	"odradek/dev/testkit/suite"
)

// endangered returns a config whose source halts once for each time that danger is set.
func (f *fixture) endangered(id string, danger *atomic.Bool) Config {
	config := f.config(id, longSession)
	config.Plugins[0].OpenSource = func(ctx context.Context, t *connect.Task) (connect.Source, error) {
		if danger.Swap(false) {
			return nil, connect.Halt(fmt.Errorf("restored %s", t.Config.String("pin")))
		}
		return f.source().OpenSource(ctx, t)
	}
	return config
}

func (f *fixture) awaitHalt(p process, name string) control.Task {
	f.Helper()
	f.await(true, func() any { return f.get(p, name).Tasks[0].Halted })
	return f.get(p, name).Tasks[0]
}

func (f *fixture) deleteTopic(name string) {
	g := f.gateway(f.Context())
	topics, err := g.DescribeTopics([]string{name})
	suite.NoError(f, err)
	suite.NoError(f, g.DeleteTopics([][16]byte{topics[0].ID}))
}

func TestHaltLastsUntilAnOperatorActs(t *testing.T) {
	suite.LongOnly(t)
	f, danger := newFixture(t), new(atomic.Bool)
	danger.Store(true)
	a := f.start(f.endangered("a", danger))
	f.put(a, "in", "counter user=admin pin=sesame77")
	f.equal(f.awaitHalt(a, "in").Error, "restored [hidden]")
	suite.NoError(f, a.stop())

	b := f.start(f.endangered("b", danger))
	f.put(b, "other", "counter")
	f.produceUpTo("other", 1)
	f.awaitTasks(b, "in", "FAILED@b:1")
	f.equal(f.opened.Load(), 1)

	danger.Store(true)
	_, err := b.Restart(f.Context(), "in", control.AllTasks, true)
	suite.NoError(f, err)
	f.awaitHalt(b, "in")
	f.equal(danger.Load(), false)
	f.put(b, "in", "counter")
	f.produceUpTo("in", 2)
}

func TestHaltEndsARun(t *testing.T) {
	suite.LongOnly(t)
	f, danger := newFixture(t), new(atomic.Bool)
	danger.Store(true)
	var last Progress
	err := RunConnector(f.Context(), f.endangered("", danger), settings("counter name=in"),
		func(p Progress) { last = p })
	f.fails(err, `connector "in" halted: restored`)
	f.equal([]any{errors.As(err, new(*connect.HaltError)), last.Halted}, "[true 1]")

	run := f.runConnector(
		"collector name=out topics=numbers tasks.max=2 consumer.override.auto.offset.reset=none", nil)
	f.fails(run.wait(), "halted: topic numbers")
}

// The shared compression option also lets the race detector check the worker's clients.
func TestStatusShowsFailedPartsAndLosses(t *testing.T) {
	f, tasks := newFixture(t), make(chan *connect.Task, 10)
	config := f.config("a", longSession)
	config.ClientOptions = append(config.ClientOptions,
		kgo.ProducerBatchCompression(kgo.SnappyCompression()))
	config.Plugins[0].OpenSource = func(ctx context.Context, t *connect.Task) (connect.Source, error) {
		tasks <- t
		return f.source().OpenSource(ctx, t)
	}
	a := f.start(config)
	f.put(a, "in", "counter user=admin pin=sesame77 tasks.max=2")
	task := <-tasks
	suite.NoError(f, kgo.ValidateOpts(task.ClientOptions...))
	task.ReportLoss("file x", errors.New("deleted"))
	task.FailPart("file y", errors.New("wrong sesame77"))
	f.awaitTasks(a, "in", "FAILED@a:1 RUNNING@a:1")
	got := f.get(a, "in").Tasks[task.Index]
	f.equal([]any{got.Error, got.Parts, got.Losses},
		"[file y: wrong [hidden] [{file y wrong [hidden] false}] 1]")
	f.equal(strings.Contains(strings.Join(f.log.all(), ""), "sesame77"), false)
	task.RecoverPart("file y")
	f.awaitTasks(a, "in", "RUNNING@a:2")
}

func TestSourceHaltsAfterLosingItsOffsetTopic(t *testing.T) {
	suite.LongOnly(t)
	f := newFixture(t)
	a := f.worker("a")
	f.put(a, "in", "counter")
	f.produceUpTo("in", 1)
	f.deleteTopic("odradek-connect-offsets")
	f.broker.CreateTopic("odradek-connect-offsets", 1)
	for range 2 {
		_, err := a.Restart(f.Context(), "in", 0, false)
		suite.NoError(f, err)
		f.fails(errors.New(f.awaitHalt(a, "in").Error), "with it the source's offsets")
	}
	suite.NoError(f, a.SetState(f.Context(), "in", control.Stopped))
	suite.NoError(f, a.ResetOffsets(f.Context(), "in"))
	suite.NoError(f, a.SetState(f.Context(), "in", control.Running))
	f.awaitTasks(a, "in", "RUNNING@a:1")
}

func TestWorkerSurvivesItsStatusTopicButNotItsConfigTopic(t *testing.T) {
	suite.LongOnly(t)
	f := newFixture(t)
	config := f.config("a", longSession)
	config.ClientOptions = append(config.ClientOptions,
		kgo.ConsiderMissingTopicDeletedAfter(time.Second))
	a := f.start(config)
	f.put(a, "in", "counter")
	f.awaitTasks(a, "in", "RUNNING@a:1")
	config.setDefaults()
	idle := herder.OpenStore(f.gateway(f.Context()), config.layout())
	defer idle.Close()
	records := func() any {
		c, err := idle.Get("in")
		suite.NoError(f, err)
		return c.Tasks[0].Records
	}
	f.await(0, records)
	f.deleteTopic("odradek-connect-status")
	f.produceUpTo("in", 1)
	f.await(shards, func() any {
		c, err := a.Get(f.Context(), "in")
		if err != nil {
			return err
		}
		return c.Tasks[0].Records
	})
	f.await(shards, records)
	f.deleteTopic("odradek-connect-configs")
	f.fails(a.wait(), "all connectors' configs")
}
