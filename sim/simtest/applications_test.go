//go:build synctests

package simtest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/testkit/suite"
	"odradek/sim/apprun"
)

// service is a consumer group of the topic "in". The zero value of each field is correct.
type service struct {
	// handle returns the outputs for a record.
	handle  func(in *Instance, r *kgo.Record) []*kgo.Record
	options []kgo.Opt
	// commit returns the records to commit, out of those that were handled.
	commit       func([]*kgo.Record) []*kgo.Record
	commitsFirst bool
}

func (s service) run(ctx context.Context, in *Instance) error {
	options := []kgo.Opt{kgo.SeedBrokers(in.Addrs()...), kgo.Dialer(in.DialContext),
		kgo.ConsumerGroup("service"), kgo.ConsumeTopics("in"), kgo.DisableAutoCommit(),
		kgo.FetchIsolationLevel(kgo.ReadCommitted())}
	client := suite.Must(kgo.NewClient(append(options, s.options...)...))
	defer client.Close()
	for ctx.Err() == nil {
		input := client.PollFetches(ctx).Records()
		steps := []func() error{
			func() error { return s.write(ctx, in, client, input) },
			func() error { return s.commitAll(ctx, client, input) },
		}
		if s.commitsFirst {
			slices.Reverse(steps)
		}
		for _, step := range steps {
			if err := step(); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s service) write(ctx context.Context, in *Instance, client *kgo.Client,
	input []*kgo.Record) error {
	var output []*kgo.Record
	for _, r := range input {
		output = append(output, s.handle(in, r)...)
	}
	return client.ProduceSync(ctx, output...).FirstErr()
}

func (s service) commitAll(ctx context.Context, client *kgo.Client, input []*kgo.Record) error {
	if s.commit != nil {
		input = s.commit(input)
	}
	return client.CommitRecords(ctx, input...)
}

// route returns a handler that copies each record to the topics that choose returns.
func route(choose func(r *kgo.Record) []string) func(*Instance, *kgo.Record) []*kgo.Record {
	return func(_ *Instance, r *kgo.Record) (output []*kgo.Record) {
		for _, topic := range choose(r) {
			output = append(output, &kgo.Record{Topic: topic, Key: r.Key, Value: r.Value})
		}
		return output
	}
}

// split copies the records whose amount ends in 7 to some topics, and the others to "out".
func split(rare ...string) service {
	return service{handle: route(func(r *kgo.Record) []string {
		if strings.HasSuffix(string(r.Value), "7}") {
			return rare
		}
		return []string{"out"}
	})}
}

func copies(options ...kgo.Opt) service {
	s := split("out")
	s.options = options
	return s
}

// table is a database with a row for each record's value.
type table struct {
	mu   sync.Mutex
	rows map[string]bool
}

func newTable() *table { return &table{rows: map[string]bool{}} }

// insert reports whether the row is new.
func (t *table) insert(in *Instance, r *kgo.Record) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if in.Crashed() || t.rows[string(r.Value)] {
		return false
	}
	t.rows[string(r.Value)] = true
	return true
}

func (t *table) handle(in *Instance, r *kgo.Record) []*kgo.Record {
	t.insert(in, r)
	return nil
}

func (t *table) check(input, _ []StoredRecord) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, r := range input {
		if !t.rows[string(r.Value)] {
			return fmt.Errorf("record %s: %w", r.ID, errNoRow)
		}
	}
	if len(t.rows) != len(input) {
		return fmt.Errorf("there are %d rows for %d records", len(t.rows), len(input))
	}
	return nil
}

var errNoRow = errors.New("it has no row")

// pipeline completes a short test of a service.
func pipeline(s service, p Pipeline) Pipeline {
	p.App = s.run
	p.Input = "in"
	p.Duration = 8 * time.Second
	p.Timeout = 40 * time.Second
	p.Settle = 3 * time.Second
	if p.Check == nil {
		p.Output = "out"
	}
	return p
}

func TestCorrectApplicationsPass(t *testing.T) {
	for name, build := range map[string]func(*Cluster) Pipeline{
		"database": func(*Cluster) Pipeline {
			db := newTable()
			return pipeline(service{handle: db.handle},
				Pipeline{Check: db.check, Transactions: AbortedTransactions})
		},
		"dead-letter topic": func(*Cluster) Pipeline {
			return pipeline(split("rejected"), Pipeline{Outputs: []string{"rejected"}, Ordered: true})
		},
		"merge": func(*Cluster) Pipeline {
			return pipeline(copies(kgo.ConsumeTopics("in", "more")), Pipeline{Inputs: []string{"more"}})
		},
		"filter": func(*Cluster) Pipeline {
			return pipeline(split(), Pipeline{Output: "out", Check: checkFiltered})
		},
		"second stage": withSecondStage,
		"commit of every tenth record": func(*Cluster) Pipeline {
			var count atomic.Int32
			s := copies()
			s.commit = func(records []*kgo.Record) []*kgo.Record {
				return slices.DeleteFunc(records, func(*kgo.Record) bool { return count.Add(1)%10 != 0 })
			}
			return pipeline(s, Pipeline{})
		},
	} {
		t.Run(name, func(t *testing.T) {
			config := Config{Seeds: suite.Size(1, 20)}
			Run(t, config, func(c *Cluster) error { return c.Check(build(c)) })
		})
	}
}

func checkFiltered(input, output []StoredRecord) error {
	for _, r := range input {
		kept := slices.ContainsFunc(output, func(o StoredRecord) bool { return o.ID == r.ID })
		if kept == strings.HasSuffix(r.ID, "7") {
			return fmt.Errorf("record %s is kept: %t", r.ID, kept)
		}
	}
	return nil
}

// withSecondStage returns a database consumer behind a repartition topic. It is so slow that it
// continues for longer than Timeout after the input is committed.
func withSecondStage(c *Cluster) Pipeline {
	c.CreateTopic("mid", 2)
	db := newTable()
	first := service{handle: route(func(*kgo.Record) []string { return []string{"mid"} })}
	second := service{options: []kgo.Opt{kgo.ConsumerGroup("second"), kgo.ConsumeTopics("mid"),
		kgo.FetchMaxBytes(1)}}
	second.handle = func(in *Instance, r *kgo.Record) []*kgo.Record {
		elapse(1500 * time.Millisecond)
		return db.handle(in, r)
	}
	p := pipeline(first, Pipeline{Check: db.check})
	p.App = both(first, second)
	return p
}

func both(first, second service) App {
	return func(ctx context.Context, in *Instance) error {
		ended := make(chan error, 2)
		for _, s := range []service{first, second} {
			go func() { ended <- s.run(ctx, in) }()
		}
		return <-ended
	}
}

func TestUnfitApplicationsAreNoViolations(t *testing.T) {
	const unfit = "the built-in check does not fit"
	for _, c := range []struct {
		name     string
		service  service
		pipeline Pipeline
		want     string
	}{
		{"filter", split(), Pipeline{}, "even without faults"},
		{"fan-out", split("out", "out"), Pipeline{Expect: ExactlyOnce}, "several outputs for record"},
		{"dead-letter topic", split("rejected"), Pipeline{}, "name it as another output"},
		{"join", service{options: []kgo.Opt{kgo.ConsumeTopics("in", "more")},
			handle: route(func(r *kgo.Record) []string {
				return map[string][]string{"in": {"out"}}[r.Topic]
			})}, Pipeline{Inputs: []string{"more"}}, unfit},
		{"stateful filter", service{}, Pipeline{}, "even without faults"},
		{"no output", service{handle: route(func(*kgo.Record) []string { return nil })}, Pipeline{},
			unfit},
		{"aggregation", service{handle: func(_ *Instance, r *kgo.Record) []*kgo.Record {
			return []*kgo.Record{{Topic: "out", Key: r.Key, Value: []byte(`{"total":1}`)}}
		}}, Pipeline{Keys: 4}, "has the ID of an input record"},
	} {
		t.Run(c.name, func(t *testing.T) {
			for seed := range uint64(suite.Size(1, 10)) {
				config := Config{Seeds: 1, FirstSeed: seed + 1}
				expectVerdict(t, config, apprun.Inconclusive, c.want, func(cluster *Cluster) error {
					cluster.CreateTopic("rejected", 1)
					s := c.service
					if s.handle == nil {
						s = afterWarmUp()
					}
					return cluster.Check(pipeline(s, c.pipeline))
				})
			}
		})
	}
}

// afterWarmUp returns a service that drops its first three records, but would copy them later.
func afterWarmUp() service {
	var seen atomic.Int32
	return service{handle: route(func(*kgo.Record) []string {
		if seen.Add(1) <= 3 {
			return nil
		}
		return []string{"out"}
	})}
}

func TestMistakesAreFound(t *testing.T) {
	committing := func(commit func([]*kgo.Record) []*kgo.Record) func() Pipeline {
		s := copies()
		s.commit = commit
		return func() Pipeline { return pipeline(s, Pipeline{}) }
	}
	uncommitted := []kgo.Opt{kgo.FetchIsolationLevel(kgo.ReadUncommitted())}
	for _, c := range []struct {
		name, fault, rule string
		build             func() Pipeline
		want              []string
	}{
		{"commits before it inserts", "kill app after commit for 1s", "check", func() Pipeline {
			db := newTable()
			return pipeline(service{handle: db.handle, commitsFirst: true}, Pipeline{Check: db.check})
		}, []string{"it has no row", "What happened to record", "kill app-"}},
		{"commits before it sends", "kill app after commit for 1s", "at-least-once", func() Pipeline {
			s := copies()
			s.commitsFirst = true
			return pipeline(s, Pipeline{})
		}, []string{"never written"}},
		{"marks a record as done before it sends", "kill app before produce for 1s", "at-least-once",
			markingFirst, []string{"never written"}},
		{"never commits", "kill app-1 in 5s for 1s", "commits-reach-the-end",
			committing(func([]*kgo.Record) []*kgo.Record { return nil }), []string{"no offset of in-"}},
		{"commits one too low", "kill app-1 in 2s for 1s", "commits-reach-the-end",
			committing(shifted(-1)), []string{"commit the offset plus 1", "IgnoreCommits"}},
		{"stops committing", "kill app-1 in 5s for 1s", "commits-reach-the-end",
			committing(func(records []*kgo.Record) []*kgo.Record {
				return slices.DeleteFunc(records, func(r *kgo.Record) bool { return r.Offset > 3 })
			}), []string{"and the last record has offset"}},
		{"commits one too high", "stop app-1 in 2s for 1s", "at-least-once",
			committing(shifted(1)), []string{"never fetched"}},
		{"has a second group that never commits", "kill app-1 in 5s for 1s", "commits-reach-the-end",
			withIdleGroup, []string{`group "second" has committed no offset`}},
		{"does not look for aborted records", "kill app-1 in 2s for 1s", "read-committed",
			func() Pipeline {
				return pipeline(service{handle: newTable().handle, options: uncommitted}, Pipeline{
					Check: func(_, _ []StoredRecord) error { return nil }, Transactions: AbortedTransactions})
			}, []string{"has received", "set isolation.level"}},
		{"copies aborted records", "kill app-1 in 2s for 1s", "read-committed", func() Pipeline {
			return pipeline(copies(uncommitted...), Pipeline{Transactions: AbortedTransactions})
		}, []string{"aborts the transaction", "isolation.level=read_uncommitted"}},
		{"inserts aborted records", "kill app-1 in 2s for 1s", "check", func() Pipeline {
			db := newTable()
			return pipeline(service{handle: db.handle, options: uncommitted},
				Pipeline{Check: db.check, Transactions: AbortedTransactions})
		}, []string{"there are 80 rows for"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := Find(t, once(c.fault), func(cluster *Cluster) error { return cluster.Check(c.build()) })
			if f == nil || f.Rule != c.rule {
				t.Fatalf("got %+v, want a violation of %s", f, c.rule)
			}
			expectText(t, f.Err, c.want...)
			if wraps := errors.Is(f.Err, errNoRow); wraps != (c.want[0] == errNoRow.Error()) {
				t.Errorf("the failure wraps the error of the check: %t", wraps)
			}
		})
	}
}

func shifted(delta int64) func([]*kgo.Record) []*kgo.Record {
	return func(records []*kgo.Record) []*kgo.Record {
		for _, r := range records {
			r.Offset += delta
		}
		return records
	}
}

func withIdleGroup() Pipeline {
	second := service{handle: newTable().handle, options: []kgo.Opt{kgo.ConsumerGroup("second")},
		commit: func([]*kgo.Record) []*kgo.Record { return nil }}
	p := pipeline(copies(), Pipeline{})
	p.App = both(copies(), second)
	return p
}

// markingFirst returns a service that discards repeated records.
func markingFirst() Pipeline {
	db := newTable()
	handle := func(in *Instance, r *kgo.Record) []*kgo.Record {
		if !db.insert(in, r) {
			return nil
		}
		return copies().handle(in, r)
	}
	return pipeline(service{handle: handle}, Pipeline{})
}

// The queue archives the record that the application keeps releasing.
func TestQueueFinishes(t *testing.T) {
	Run(t, Config{Seeds: suite.Size(1, 10)}, func(c *Cluster) error {
		db := newTable()
		p := pipeline(service{}, Pipeline{Check: db.check})
		p.App = func(ctx context.Context, in *Instance) error {
			client := suite.Must(kgo.NewClient(kgo.SeedBrokers(in.Addrs()...), kgo.Dialer(in.DialContext),
				kgo.ShareGroup("queue"), kgo.ConsumeTopics("in")))
			defer client.Close()
			for ctx.Err() == nil {
				for _, r := range client.PollFetches(ctx).Records() {
					db.insert(in, r)
					if string(r.Key) == "r7" {
						r.Ack(kgo.AckRelease)
					}
				}
			}
			return nil
		}
		return c.Check(p)
	})
}

func TestIgnoreCommits(t *testing.T) {
	Run(t, faultless, func(c *Cluster) error {
		db := newTable()
		s := service{handle: db.handle, commit: shifted(-1)}
		return c.Check(pipeline(s, Pipeline{Check: db.check, IgnoreCommits: true}))
	})
}

// The group asks for its offsets, but the application stores them itself.
func TestOwnOffsetsNeedNoCommits(t *testing.T) {
	Run(t, once("kill app-1 in 2s for 1s"), func(c *Cluster) error {
		var stored sync.Map
		resume := func(_ context.Context, offsets map[string]map[int32]kgo.Offset) (
			map[string]map[int32]kgo.Offset, error) {
			for partition := range offsets["in"] {
				if next, ok := stored.Load(partition); ok {
					offsets["in"][partition] = kgo.NewOffset().At(next.(int64))
				}
			}
			return offsets, nil
		}
		s := copies(kgo.AdjustFetchOffsetsFn(resume))
		s.commit = func(records []*kgo.Record) []*kgo.Record {
			for _, r := range records {
				stored.Store(r.Partition, r.Offset+1)
			}
			return nil
		}
		return c.Check(pipeline(s, Pipeline{}))
	})
}

func TestStallAtAGap(t *testing.T) {
	test := func(transactions Transactions) func(*Cluster) error {
		return func(c *Cluster) error {
			var next int64
			s := copies()
			s.handle = func(in *Instance, r *kgo.Record) []*kgo.Record {
				if r.Offset > next {
					<-c.Context().Done()
				}
				next++
				return copies().handle(in, r)
			}
			return c.Check(pipeline(s, Pipeline{Instances: 1, Partitions: 1, Transactions: transactions}))
		}
	}
	Run(t, faultless, test(NoTransactions))
	expectVerdict(t, faultless, apprun.Inconclusive, "--transactions none", test(""))
}

func TestInconclusiveCheck(t *testing.T) {
	expectVerdict(t, faultless, apprun.Inconclusive, "no database", func(c *Cluster) error {
		check := func(_, _ []StoredRecord) error { return fmt.Errorf("no database: %w", ErrInconclusive) }
		return c.Check(pipeline(split(), Pipeline{Output: "out", Check: check}))
	})
}

func TestJoinSeesSharedKeys(t *testing.T) {
	Run(t, faultless, func(c *Cluster) error {
		check := func(input, _ []StoredRecord) error {
			var got []string
			for _, r := range input {
				got = append(got, fmt.Sprintf("%s:%s:%s", r.Topic, r.Key, r.ID))
			}
			if text := strings.Join(got, " "); text != "in:k1:r1 more:k1:r2 in:k2:r3 more:k2:r4" {
				return errors.New(text)
			}
			return nil
		}
		s := service{handle: newTable().handle, options: []kgo.Opt{kgo.ConsumeTopics("in", "more")}}
		return c.Check(pipeline(s, Pipeline{Inputs: []string{"more"}, Count: 2, Check: check}))
	})
}
