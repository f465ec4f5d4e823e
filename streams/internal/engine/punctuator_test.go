package engine_test

import (
	"cmp"
	"errors"
	"strconv"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/testkit/suite"
	"odradek/streams"
	"odradek/streams/internal/engine"
	"odradek/streams/internal/task"
)

type (
	textProcessor  = streams.Processor[string, string, string, string]
	textPunctuator = streams.Punctuator[string, string, string]
)

// writeBacklog writes records with distinct keys to one partition.
func (f *fixture) writeBacklog(n int) {
	var records []*kgo.Record
	for i := range n {
		records = append(records, &kgo.Record{Topic: "lines", Key: []byte(strconv.Itoa(i))})
	}
	client := f.newClient(kgo.RecordPartitioner(kgo.ManualPartitioner()))
	suite.NoError(f, client.ProduceSync(f.Context(), records...).FirstErr())
}

// batcher holds entries in a store until a timer flushes them.
type batcher struct {
	steppedEngine
	topology *streams.Topology
	store    *streams.Store[string, string]
	held     int
	heldMax  int
	flushed  int
}

func newBatcher() *batcher {
	t := streams.NewTopology("app")
	return &batcher{topology: t, store: streams.NewStore(t, "batch", streams.String, streams.String)}
}

func (b *batcher) add(c *textContext, key string) {
	b.store.Put(c, key, "")
	b.held++
	b.heldMax = max(b.heldMax, b.held)
}

func (b *batcher) flush(c *textContext, key string) {
	b.store.Delete(c, key)
	b.held--
	b.flushed++
}

// run processes a backlog of records that yield a number of entries. From the first record on, the
// clock advances only by 10 µs for each record, 1 ms for each turn, and what the callbacks add.
func (b *batcher) run(f *fixture, p textProcessor, records, entries int) {
	p.Stores = []streams.AnyStore{b.store}
	onRecord := p.OnRecord
	p.OnRecord = func(c *textContext, r textRecord) error {
		b.stopped = cmp.Or(b.stopped, time.Now())
		b.skew += 10 * time.Microsecond
		return onRecord(c, r)
	}
	streams.Process(from(b.topology, "lines"), "batcher", p)
	f.writeBacklog(records)
	b.timeout = time.Hour
	b.start(f, b.topology)
	f.await("all batches", func() bool {
		for range 100 {
			if b.flushed < entries {
				b.skew += time.Millisecond
				suite.NoError(f, b.engine.Step())
			}
		}
		return b.flushed >= entries
	})
	f.Logf("at most %d of %d entries were held", b.heldMax, entries)
}

// An interval has at most 500 records, and a time slice about 200.
func punctuatorBatches(duringBacklog bool) func(*fixture) {
	const records = 10_000
	return func(f *fixture) {
		b := newBatcher()
		b.run(f, textProcessor{
			OnRecord: func(c *textContext, r textRecord) error {
				b.add(c, r.Key)
				return nil
			},
			Punctuators: []textPunctuator{{
				Interval: 5 * time.Millisecond, WallClock: true, DuringBacklog: duringBacklog,
				Punctuate: func(c *textContext, _ time.Time) error {
					for key := range b.store.All(c) {
						b.flush(c, key)
					}
					return nil
				},
			}},
		}, records, records)
		if (duringBacklog && b.heldMax > 750) || (!duringBacklog && b.heldMax != records) {
			f.Errorf("the largest batch had %d records", b.heldMax)
		}
	}
}

// The records set more timers in a time slice than one tick fires.
func timersKeepUp(f *fixture) {
	const records, fanOut = 3000, 20
	b := newBatcher()
	b.run(f, textProcessor{
		OnRecord: func(c *textContext, r textRecord) error {
			for i := range fanOut {
				key := r.Key + "/" + strconv.Itoa(i)
				b.add(c, key)
				c.SetTimer(streams.Timer[string]{
					Key: key, Time: c.Now(), WallClock: true, DuringBacklog: true,
				})
			}
			return nil
		},
		OnTimer: func(c *textContext, timer streams.Timer[string]) error {
			b.flush(c, timer.Key)
			return nil
		},
	}, records, records*fanOut)
	if b.heldMax > 300*fanOut {
		f.Errorf("%d timers were pending", b.heldMax)
	}
}

func slowPunctuator(f *fixture) {
	const records = 2000
	b := newBatcher()
	calls := 0
	b.run(f, textProcessor{
		OnRecord: func(c *textContext, r textRecord) error {
			b.flush(c, r.Key)
			return nil
		},
		Punctuators: []textPunctuator{{
			Interval: 10 * time.Millisecond, WallClock: true, DuringBacklog: true,
			Punctuate: func(*textContext, time.Time) error {
				b.skew += 50 * time.Millisecond
				if b.flushed > 0 {
					calls++
				}
				return nil
			},
		}},
	}, records, records)
	if calls > records/20 {
		f.Errorf("%d records needed %d turns", records, calls)
	}
}

// A repeated call has a later time, but counts as the same work.
func punctuatorExhaustsRetries(f *fixture) {
	t := streams.NewTopology("app")
	streams.Process(from(t, "lines"), "p", textProcessor{
		OnRecord: func(*textContext, textRecord) error { return nil },
		Punctuators: []textPunctuator{{
			Interval: 50 * time.Millisecond, WallClock: true,
			Punctuate: func(*textContext, time.Time) error {
				return streams.Transient(errors.New("unavailable"))
			},
		}},
	})
	policy := task.Policy{Skip: true, RetryFor: 100 * time.Millisecond}
	s := steppedEngine{config: engine.Config{Policy: policy}}
	s.start(f, t)
	s.until("a skipped call", func(v *engine.View) bool { return v.Skipped > 0 })
}

func recordsWaitForInit(f *fixture) {
	t := streams.NewTopology("app")
	attempts := map[int32]int{}
	streams.Process(from(t, "lines"), "p", textProcessor{
		OnInit: func(c *textContext) error {
			_, partition, _ := c.Source()
			attempts[partition]++
			if attempts[partition] < 4 {
				return streams.Transient(errors.New("unavailable"))
			}
			return nil
		},
		OnRecord: func(c *textContext, _ textRecord) error {
			if _, partition, _ := c.Source(); attempts[partition] < 4 {
				return errors.New("the record precedes OnInit")
			}
			return nil
		},
	})
	f.writeBacklog(1)
	var s steppedEngine
	s.start(f, t)
	s.process(1)
}

func TestPunctuatorsAndBacklogs(t *testing.T) {
	scenarios(t, map[string]func(*fixture){
		"during a backlog": punctuatorBatches(true), "after a backlog": punctuatorBatches(false),
		"timers keep up": timersKeepUp, "slow": slowPunctuator,
		"retries": punctuatorExhaustsRetries, "init": recordsWaitForInit,
	})
}
