package streams_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"odradek/streams"
	"odradek/streams/internal/graph"
	"odradek/streams/streamstest"
)

type textPunctuator = streams.Punctuator[string, string, string]

func ignoreRecord(textContext, textRecord) error { return nil }

// reporting returns a punctuator that emits its time under a key.
func reporting(key string, millis time.Duration, wallClock bool) textPunctuator {
	return textPunctuator{
		Interval: millis * time.Millisecond, WallClock: wallClock,
		Punctuate: func(c textContext, now time.Time) error {
			c.Emit(key, fmt.Sprint(now.UnixMilli()))
			return nil
		},
	}
}

func punctuating(punctuators ...textPunctuator) func(*streams.Topology, textStream) textStream {
	return func(_ *streams.Topology, s textStream) textStream {
		return streams.Process(s, "p", textProcessor{
			Punctuators: punctuators,
			OnRecord: func(c textContext, r textRecord) error {
				c.Forward(r)
				if r.Value == "fail" {
					return errCommand
				}
				return nil
			},
		})
	}
}

func TestStreamTimePunctuator(t *testing.T) {
	config := streamstest.DriverConfig{OnError: streams.ErrorPolicy{Skip: true}}
	a := newTextApp(t, config, punctuating(reporting("p", 10, false)))
	a.wait(1000, "")
	a.pipe("k", "v", 3, "k=v@3 p=3@3")
	a.pipe("k", "v", 9, "k=v@9")
	a.pipe("k", "fail", 10, "")
	a.pipe("k", "v", 10, "k=v@10 p=10@10")
	a.Restart()
	a.pipe("k", "v", 19, "k=v@19")
	a.pipe("k", "v", 55, "k=v@55 p=55@55")
	a.pipe("k", "v", 30, "k=v@30")
	a.pipe("k", "v", 60, "k=v@60 p=60@60")
}

func TestIdleAdvanceFiresPunctuator(t *testing.T) {
	build := func(topology *streams.Topology, s textStream) textStream {
		topology.AdvanceWhenIdle(time.Second)
		return punctuating(reporting("p", 1000, false))(topology, s)
	}
	a := newTextApp(t, streamstest.DriverConfig{}, build)
	a.pipe("k", "v", 0, "k=v@0 p=0@0")
	a.wait(2500, "p=1500@1500")
}

func TestWallClockPunctuator(t *testing.T) {
	for _, duringBacklog := range []bool{false, true} {
		punctuator := reporting("p", 100, true)
		punctuator.DuringBacklog = duringBacklog
		config := streamstest.DriverConfig{
			Start: time.UnixMilli(1030), Partitions: map[string]int32{"in": 2},
		}
		a := newTextApp(t, config, punctuating(punctuator))
		a.wait(69, "")
		a.Restart()
		a.wait(1, "p=1100@0 p=1100@0")
		a.Restart()
		a.wait(99, "")
		a.wait(351, "p=1550@0 p=1550@0")
		a.wait(49, "")
		a.wait(1, "p=1600@0 p=1600@0")
	}
}

func TestEqualPunctuatorsAreIndependent(t *testing.T) {
	build := func(topology *streams.Topology, s textStream) textStream {
		s = punctuating(reporting("a", 10, true), reporting("b", 10, true))(topology, s)
		return punctuating(reporting("c", 10, true))(topology, s)
	}
	a := newTextApp(t, streamstest.DriverConfig{}, build)
	a.pipe("k", "v", 7, "k=v@7")
	a.wait(10, "a=10@7 b=10@7 c=10@7")
}

func TestUpgradeChangesPunctuators(t *testing.T) {
	a := newTextApp(t, streamstest.DriverConfig{}, punctuating())
	upgrade := func(punctuators ...textPunctuator) {
		topology, text := streams.NewTopology("app"), streams.String
		in := streams.From(topology, "in", text, text)
		punctuating(punctuators...)(topology, in).To("out", text, text)
		a.Upgrade(topology)
	}
	a.pipe("k", "v", 7, "k=v@7")
	upgrade(reporting("slow", 1000, true))
	a.wait(10, "")
	upgrade(reporting("fast", 10, true))
	a.wait(10, "fast=20@7")
	upgrade()
	a.wait(1000, "")
}

func TestFailedPunctuationIsRolledBack(t *testing.T) {
	failing := reporting("failed", 10, true)
	emit := failing.Punctuate
	failing.Punctuate = func(c textContext, now time.Time) error {
		return errors.Join(emit(c, now), errCommand)
	}
	config := streamstest.DriverConfig{OnError: streams.ErrorPolicy{DeadLetterTopic: "dead"}}
	a := newTextApp(t, config, punctuating(failing, reporting("p", 10, true)))
	a.wait(10, "p=10@0")
	a.wait(9, "")
	a.expect(streamstest.Output(a.Driver, "dead", streams.String, streams.String).Read(),
		"-=p: wall-clock punctuator of 10 ms #1@10")
}

func expectInvalid(t *testing.T, topology *streams.Topology, want string) {
	t.Helper()
	_, err := graph.Of(topology).Build()
	expectError(t, err, want)
}

func TestInvalidPunctuator(t *testing.T) {
	topology := streams.NewTopology("app")
	in := streams.From(topology, "in", streams.String, streams.String)
	punctuating(textPunctuator{})(topology, in)
	expectInvalid(t, topology, "Interval is 0s; pass at least 1ms")
	expectInvalid(t, topology, "Punctuate")
}

func TestTimerDuringBacklogReplacesOthers(t *testing.T) {
	build := func(_ *streams.Topology, s textStream) textStream {
		return streams.Process(s, "p", textProcessor{
			OnRecord: func(c textContext, r textRecord) error {
				c.SetTimer(streams.Timer[string]{
					Key: r.Key, Time: r.Time, WallClock: true, DuringBacklog: r.Value == "true",
				})
				return nil
			},
			OnTimer: func(c textContext, timer streams.Timer[string]) error {
				c.Emit(timer.Key, fmt.Sprint(timer.WallClock, "/", timer.DuringBacklog))
				return nil
			},
		})
	}
	a := newTextApp(t, streamstest.DriverConfig{}, build)
	a.pipe("a", "false", 10, "")
	a.pipe("b", "true", 10, "")
	a.pipe("a", "true", 20, "")
	a.pipe("b", "false", 30, "")
	a.Restart()
	a.wait(19, "")
	a.wait(1, "a=true/true@30")
	a.wait(10, "b=true/false@30")
}

func TestInitRunsAtEachStart(t *testing.T) {
	build := func(topology *streams.Topology, s textStream) textStream {
		starts := streams.NewStore(topology, "starts", streams.String, streams.Decimal)
		s = streams.Process(s, "first", textProcessor{
			Stores: []streams.AnyStore{starts}, OnRecord: ignoreRecord, KeepsKey: true,
			OnInit: func(c textContext) error {
				n, _ := starts.Get(c, "n")
				starts.Put(c, "n", n+1)
				c.Emit("start", fmt.Sprint(n+1))
				c.SetTimer(streams.Timer[string]{Key: "k", Time: c.Now(), WallClock: true})
				return nil
			},
			OnTimer: func(c textContext, timer streams.Timer[string]) error {
				c.Emit(timer.Key, "fired")
				return nil
			},
		})
		return streams.Process(s, "second", textProcessor{
			OnInit:   func(c textContext) error { c.Emit("second", "ready"); return nil },
			OnRecord: func(c textContext, r textRecord) error { c.Forward(r); return nil },
		})
	}
	a := newTextApp(t, streamstest.DriverConfig{}, build)
	a.wait(0, "second=ready@0 start=1@0 k=fired@0")
	a.pipe("k", "v", 5, "")
	a.Restart()
	a.expect(a.out.Read(), "second=ready@5 start=2@5")
}

func TestInitFailureIsNeverSkipped(t *testing.T) {
	var results []error
	build := func(_ *streams.Topology, s textStream) textStream {
		return streams.Process(s, "p", textProcessor{
			OnRecord: ignoreRecord,
			OnInit: func(c textContext) error {
				c.Emit("init", fmt.Sprint(len(results)))
				err := results[0]
				results = results[1:]
				return err
			},
		})
	}
	results = []error{streams.Transient(errCommand), nil, errCommand}
	a := newTextApp(t, streamstest.DriverConfig{OnError: streams.ErrorPolicy{Skip: true}}, build)
	topology, text := streams.NewTopology("app"), streams.String
	build(topology, streams.From(topology, "in", text, text)).To("out", text, text)
	if err := a.TryUpgrade(topology); !errors.Is(err, errCommand) {
		t.Errorf("the upgrade returned %v", err)
	}
	a.expect(a.out.Read(), "init=2@0")
}
