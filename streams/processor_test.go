package streams_test

import (
	"cmp"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	_ "odradek/dev/testkit/suite/fixedseed"
	"odradek/streams"
	"odradek/streams/streamstest"
)

type (
	textContext   = *streams.Context[string, string, string]
	textProcessor = streams.Processor[string, string, string, string]
)

var errCommand = errors.New("told to fail")

// commands adds a processor that runs each value, and each timer's name, as a list of commands.
func commands(topology *streams.Topology, s textStream) textStream {
	store := streams.NewStore(topology, "s", streams.String, streams.String, streams.TTL(time.Second))
	return streams.Process(s, "p", textProcessor{
		Stores: []streams.AnyStore{store},
		OnRecord: func(c textContext, r textRecord) error {
			return runCommands(c, store, r.Key, strings.Fields(r.Value))
		},
		OnTimer: func(c textContext, timer streams.Timer[string]) error {
			c.Emit(timer.Key, "fired")
			if timer.Name == "repeat" {
				c.SetTimer(timer)
			}
			return runCommands(c, store, timer.Key, strings.Split(timer.Name, "+"))
		},
	})
}

func runCommands(
	c textContext, store *streams.Store[string, string], key string, list []string,
) error {
	emit := func(entries iter.Seq2[string, string]) {
		for k, v := range entries {
			c.Emit(k, v)
		}
	}
	for _, command := range list {
		switch verb, arg, _ := strings.Cut(command, ":"); verb {
		case "put":
			store.Put(c, key, arg)
		case "get":
			if v, found := store.Get(c, key); found {
				c.Emit(key, v)
			}
		case "clear":
			for k := range store.Prefix(c, key) {
				store.Delete(c, k)
			}
		case "all":
			emit(store.All(c))
		case "range":
			emit(store.Range(c, key, arg))
		case "timer", "wall":
			at, name, _ := strings.Cut(arg, ":")
			millis, _ := strconv.ParseInt(at, 10, 64)
			c.SetTimer(streams.Timer[string]{
				Key: key, Name: name, Time: time.UnixMilli(millis), WallClock: verb == "wall",
			})
		case "cancel":
			c.CancelTimer(key, arg)
		case "clocks":
			c.Emit(key, fmt.Sprint(c.StreamTime().UnixMilli(), "/", c.Now().UnixMilli()))
		case "source":
			topic, partition, offset := c.Source()
			c.Forward(textRecord{NullKey: true, Value: fmt.Sprint(topic, "/", partition, "/", offset)})
		case "fail":
			return errCommand
		case "panic":
			panic(errCommand)
		}
	}
	return nil
}

func TestProcessorStore(t *testing.T) {
	a := newTextApp(t, streamstest.DriverConfig{ManualCommit: true}, commands)
	a.pipe("b", "get put:1 get", 1, "b=1@1")
	a.pipe("a\xff", "put:2", 2, "")
	a.Restart()
	a.pipe("a", "put: all", 3, "a=@3 a\xff=2@3 b=1@3")
	a.pipe("a", "range:b", 4, "a=@4 a\xff=2@4")
	a.pipe("a", "range:", 4, "")
	a.pipe("a\xff", "clear all", 1000, "a=@1000 b=1@1000")
	a.pipe("b", "get", 1001, "") // expired
	a.Restart()
	a.expect(streamstest.ReadStore[string, string](a.Driver, "s"), "a=@3")
	a.pipe("k", "clocks source", 5, "k=1001/0@5 -=in/0/7@5")
}

func TestProcessorRepartitionsChangedKeys(t *testing.T) {
	config := streamstest.DriverConfig{Partitions: map[string]int32{"in": 4}}
	a := newTextApp(t, config, func(topology *streams.Topology, s textStream) textStream {
		return commands(topology, streams.SelectKey(s, func(_, _ string) string { return "same" }))
	})
	a.pipe("a", "put:1", 0, "")
	for _, key := range strings.Split("bcdefgh", "") {
		a.pipe(key, "get", 0, "same=1@0")
	}
}

func TestTimers(t *testing.T) {
	a := newTextApp(t, streamstest.DriverConfig{}, commands)
	a.pipe("a", "timer:20 timer:10:other wall:100:clocks", 1, "")
	a.Restart()
	a.pipe("a", "cancel clocks", 20, "a=fired@10 a=fired@20 a=20/0@20") // timers precede the record
	a.wait(99, "")
	a.wait(1, "a=fired@20 a=20/100@20")

	// A timer that sets itself again fires once per advance of its clock.
	a.pipe("b", "timer:5:repeat", 20, "b=fired@5")
	a.pipe("b", "", 20, "")
	a.pipe("b", "wall:0:repeat", 500, "b=fired@5")
	a.wait(1000, "b=fired@500")
	a.wait(0, "")
	a.wait(1, "b=fired@500")
}

func TestTimerBacklogFiresCompletely(t *testing.T) {
	const timers = 2500
	a := newTextApp(t, streamstest.DriverConfig{ManualCommit: true}, commands)
	for i := range timers {
		a.in.Pipe(strconv.Itoa(i), "wall:1")
	}
	a.AdvanceWallClock(time.Second)
	if got := len(a.out.Read()); got != timers {
		t.Errorf("%d timers fired, want %d", got, timers)
	}
}

func TestIdleAdvanceFiresTimers(t *testing.T) {
	build := func(topology *streams.Topology, s textStream) textStream {
		topology.AdvanceWhenIdle(5 * time.Second)
		return commands(topology, s)
	}
	a := newTextApp(t, streamstest.DriverConfig{}, build)
	a.wait(60_000, "") // there is no stream time to advance yet
	a.pipe("a", "timer:2000", 0, "")
	a.wait(6000, "")
	a.pipe("a", "clocks", 0, "a=1000/66000@0")
	a.wait(5999, "")
	a.wait(1, "a=fired@2000")
	a.Restart()
	a.pipe("a", "clocks", 0, "a=2000/72000@0")
}

// Timers must match a sorted-list model across any sequence of commits, restarts and failed
// records.
func TestTimersMatchModel(t *testing.T) {
	type pending struct {
		clock, key string
		at         int64
	}
	config := streamstest.DriverConfig{ManualCommit: true, OnError: streams.ErrorPolicy{Skip: true}}
	rapid.Check(t, func(t *rapid.T) {
		a := newTextApp(t, config, commands)
		var model []pending
		var streamTime int64
		fire := func(clock string, now int64) (output []string) {
			slices.SortFunc(model, func(a, b pending) int {
				return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.key, b.key))
			})
			model = slices.DeleteFunc(model, func(p pending) bool {
				if p.clock != clock || p.at > now {
					return false
				}
				if clock == "wall" {
					p.at = streamTime
				}
				output = append(output, fmt.Sprintf("%s=fired@%d", p.key, p.at))
				return true
			})
			return output
		}
		for range 40 {
			key := rapid.SampledFrom([]string{"", "a", "b", "c"}).Draw(t, "key")
			now := max(0, streamTime+rapid.Int64Range(-3, 5).Draw(t, "jump"))
			at := now + rapid.Int64Range(0, 9).Draw(t, "delay")
			verbs := []string{"timer", "wall", "cancel", "fail", "wait", "commit", "restart"}
			switch verb := rapid.SampledFrom(verbs).Draw(t, "verb"); verb {
			case "commit":
				a.Commit()
			case "restart":
				a.Restart()
			case "wait":
				a.wait(7, strings.Join(fire("wall", a.Now().UnixMilli()+7), " "))
			case "fail":
				a.pipe(key, "timer:0 fail", at, "")
			default:
				streamTime = max(streamTime, now)
				want := fire("timer", now)
				model = slices.DeleteFunc(model, func(p pending) bool { return p.key == key })
				if verb != "cancel" {
					model, verb = append(model, pending{verb, key, at}), fmt.Sprint(verb, ":", at)
				}
				a.pipe(key, verb, now, strings.Join(append(want, fire("timer", streamTime)...), " "))
			}
		}
	})
}
