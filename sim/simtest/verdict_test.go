package simtest

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/dev/testkit/suite"
	"odradek/sim/apprun"
)

var faultless = Config{Seeds: 1, Nodes: 1, Faults: "none"}

func expectVerdict(
	t *testing.T, c Config, want apprun.Verdict, text string, fn func(*Cluster) error,
) {
	t.Helper()
	s := &search{t: t, test: fn}
	o := suite.Must(s.run(c))
	if o == nil {
		t.Fatal("the run passed")
	}
	if o.Verdict != want {
		t.Fatalf("%s, want %s: %v", o.Verdict, want, o.Err)
	}
	expectText(t, o.Err, text)
}

// copyBatch waits for the input batch at an offset, writes it to a topic, and returns its end.
func copyBatch(m machine, offset int64, topic string) (next int64, err error) {
	var data []byte
	for len(data) == 0 {
		if data, err = fetch(m, offset); err != nil {
			return 0, err
		}
	}
	b, _, err := batch.Next(data)
	if err != nil {
		return 0, err
	}
	return int64(b.NextOffset()), produce(m, topic, b)
}

func commit(m machine, offset int64) error {
	partitions := []kmsg.OffsetCommitRequestTopicPartition{{Offset: offset}}
	response, err := call[*kmsg.OffsetCommitResponse](m, &kmsg.OffsetCommitRequest{Version: 5,
		Group: "copy", Generation: -1,
		Topics: []kmsg.OffsetCommitRequestTopic{{Topic: "in", Partitions: partitions}}})
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(response.Topics[0].Partitions[0].ErrorCode)
}

// withHelper returns an exactly-once copier whose second instance runs helper instead.
func withHelper(helper func(in *Instance, restarted bool) error) Pipeline {
	p := copier(false)
	p.Instances = 2
	p.Expect = ExactlyOnce
	p.Transactions = CommittedTransactions
	p.Timeout = 20 * time.Second
	copies := p.App
	var started atomic.Bool
	p.App = func(ctx context.Context, in *Instance) error {
		if in.Name() == "app-1" {
			return copies(ctx, in)
		}
		if err := helper(in, started.Swap(true)); err != nil {
			return err
		}
		return idle(ctx, in)
	}
	return p
}

func TestTooFewRecordsMeetNoFault(t *testing.T) {
	config := once("kill app-1 in 100ms for 100ms")
	expectVerdict(t, config, apprun.Inconclusive, "use more records", func(c *Cluster) error {
		p := copier(true)
		p.Count = 1
		return c.Check(p)
	})
}

func TestVictimExitsDuringTheHold(t *testing.T) {
	config := once("kill app-2 before fetch hold 600ms for 100ms")
	expectVerdict(t, config, apprun.Inconclusive, "never took effect", func(c *Cluster) error {
		return c.Check(withHelper(func(in *Instance, restarted bool) error {
			if restarted {
				return nil
			}
			go func() {
				for !in.Crashed() {
					_, _ = fetch(in, 0) // fails once the process has exited
				}
			}()
			elapse(500 * time.Millisecond)
			return errors.New("no response")
		}))
	})
}

func TestLateDuplicateWithinSettle(t *testing.T) {
	expectVerdict(t, faultless, apprun.Fail, "exactly-once is violated", func(c *Cluster) error {
		p := withHelper(func(in *Instance, _ bool) error {
			time.AfterFunc(5*time.Second, func() { _, _ = copyBatch(in, 0, "out") })
			return nil
		})
		p.Settle = 6 * time.Second
		return c.Check(p)
	})
}

func TestRecreatedOutput(t *testing.T) {
	expectVerdict(t, faultless, apprun.Inconclusive, "deleted and recreated", func(c *Cluster) error {
		time.AfterFunc(time.Second, func() {
			request := &kmsg.DeleteTopicsRequest{Version: 3, TopicNames: []string{"out"},
				TimeoutMillis: 1000}
			suite.Must(call[*kmsg.DeleteTopicsResponse](c, request))
			c.CreateTopic("out", 1)
		})
		p := copier(false)
		p.Duration = 2 * time.Second
		return c.Check(p)
	})
}

const lateKill = "kill app-2 in 800ms for 100ms"

func TestDuplicateOfASlowRestart(t *testing.T) {
	expectVerdict(t, once(lateKill), apprun.Fail, "exactly-once is violated", func(c *Cluster) error {
		return c.Check(withHelper(func(in *Instance, restarted bool) error {
			if !restarted {
				return nil
			}
			elapse(15 * time.Second) // longer than the grace period of a shutdown
			_, err := copyBatch(in, 0, "out")
			return err
		}))
	})
}

func TestInstanceThatCannotRestart(t *testing.T) {
	const want = "app-2 has not restarted"
	expectVerdict(t, once(lateKill), apprun.Inconclusive, want, func(c *Cluster) error {
		return c.Check(withHelper(func(_ *Instance, restarted bool) error {
			if restarted {
				return errors.New("the lock file exists")
			}
			return nil
		}))
	})
}

// The other instance does all the work, so no output is missing.
func TestHangOfOneInstance(t *testing.T) {
	// afterAPause has a second instance that consumes, falls silent, and then calls next.
	afterAPause := func(pause time.Duration, next func(*Instance) error) func(*Cluster) error {
		return func(c *Cluster) error {
			return c.Check(withHelper(func(in *Instance, restarted bool) error {
				if restarted {
					return nil
				}
				_, _ = fetch(in, 0)
				elapse(pause)
				return next(in)
			}))
		}
	}
	repeats := func(request func(*Instance)) func(*Instance) error {
		return func(in *Instance) error {
			for !in.Crashed() {
				request(in)
				elapse(3 * time.Second)
			}
			return nil
		}
	}
	hangs := func(*Instance) error { return nil }
	expectVerdict(t, faultless, apprun.Inconclusive, "app-2 hangs", afterAPause(0, hangs))
	checksHealth := repeats(func(in *Instance) { _ = ping(in) })
	expectVerdict(t, faultless, apprun.Inconclusive, "app-2 hangs", afterAPause(0, checksHealth))

	exits := func(*Instance) error { return errors.New("shut down slowly") }
	Run(t, faultless, afterAPause(18*time.Second, exits))
	resumes := repeats(func(in *Instance) { _, _ = fetch(in, 0) })
	Run(t, faultless, afterAPause(18*time.Second, resumes))
	Run(t, faultless, func(c *Cluster) error {
		standsBy := func(*Instance, bool) error { return nil }
		return c.Check(withHelper(standsBy))
	})
}

func TestExactlyOnceExcludesAbortedRecords(t *testing.T) {
	records := func(count int) func(*Cluster) error {
		return func(c *Cluster) error {
			p := copier(false) // it reads with read_uncommitted
			p.Expect = ExactlyOnce
			p.Count = count
			return c.Check(p)
		}
	}
	expectVerdict(t, faultless, apprun.Fail, "read-committed is violated", records(10))
	expectVerdict(t, faultless, apprun.Inconclusive, "set isolation.level=read_committed", records(2))
}

func TestFanOutIsNotJudged(t *testing.T) {
	expectVerdict(t, faultless, apprun.Inconclusive, "hide the loss of another",
		func(c *Cluster) error {
			p := copier(false)
			p.App = func(ctx context.Context, in *Instance) error {
				var next int64
				for ctx.Err() == nil {
					data, err := fetch(in, next)
					if err != nil {
						return err
					}
					if b, _, err := batch.Next(data); err == nil {
						next = int64(b.NextOffset())
						if err := errors.Join(produce(in, "out", b), produce(in, "out", b)); err != nil {
							return err
						}
					}
				}
				return nil
			}
			return c.Check(p)
		})
}

// The first record is committed and overtaken, and waits in another topic for longer than Settle.
func TestLaterStageGetsTheTimeout(t *testing.T) {
	Run(t, faultless, func(c *Cluster) error {
		c.CreateTopic("mid", 1)
		p := copier(false)
		p.Timeout = 10 * time.Second
		p.App = func(ctx context.Context, in *Instance) error {
			time.AfterFunc(5*time.Second, func() { _, _ = copyBatch(in, 0, "out") })
			go func() {
				next, err := copyBatch(in, 0, "mid")
				for err == nil && commit(in, next) == nil {
					next, err = copyBatch(in, next, "out")
				}
			}()
			return idle(ctx, in)
		}
		return c.Check(p)
	})
}
