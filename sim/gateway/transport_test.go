package gateway_test

import (
	"errors"
	"testing"
	"time"

	"odradek/client/gateway"
	"odradek/core/env"
	"odradek/core/task"
	simgateway "odradek/sim/gateway"
	"odradek/sim/testbed"
)

var events = gateway.TopicPartition{Topic: "events"}

// runClient runs a client of one broker that has the topic of events.
func runClient(t *testing.T, client func(*task.Task, simgateway.Options) error) {
	t.Helper()
	bed := testbed.New(testbed.Config{Seed: 1, Brokers: 1})
	bed.CreateTopics([]gateway.TopicSpec{{Name: events.Topic, Partitions: 1}})
	unfinished := errors.New("the client did not finish")
	err := unfinished
	bed.World.AddClient("client", func(w *env.World) {
		w.Loop.Spawn("client", func(t *task.Task) { err = client(t, bed.Options(w, "client")) })
	})
	bed.Await(func() bool { return !errors.Is(err, unfinished) })
	if failure := bed.Close().Failure; failure != nil {
		t.Fatal(failure, failure.Detail)
	}
	if err != nil {
		t.Fatal(err)
	}
}

func newMember(g gateway.Gateway) gateway.Member {
	member, _ := g.NewMember(gateway.MemberConfig{ // a simulated gateway returns no error
		Group: "group", ProtocolType: "test", Protocol: "test",
		SessionTimeout: time.Minute, RebalanceTimeout: time.Minute, HeartbeatInterval: time.Second,
		Assign: func(members []gateway.MemberMetadata) ([][]byte, error) {
			return make([][]byte, len(members)), nil
		}})
	return member
}

// An injected timeout fails the commit although the shared code retries timeouts.
func TestTimeoutsDuringCommit(t *testing.T) {
	for _, c := range []struct {
		point     simgateway.Point
		outcome   gateway.Outcome
		committed int64
	}{
		{simgateway.AfterFlush, gateway.Aborted, gateway.NoOffset},
		{simgateway.AfterOffsets, gateway.Unknown, gateway.NoOffset},
		{simgateway.DuringEndTxn, gateway.Unknown, 7},
		{simgateway.AfterEndTxn, gateway.Unknown, 7},
	} {
		for _, records := range []int{0, 1} {
			runClient(t, func(own *task.Task, o simgateway.Options) error {
				injected := 0
				o.Inject = func(p simgateway.Point) bool {
					if p == c.point {
						injected++
					}
					return p == c.point
				}
				g := simgateway.New(own, o)
				joined, err := newMember(g).Join(nil)
				if err != nil {
					return err
				}
				config := gateway.ProducerConfig{TransactionalID: "id", Timeout: time.Minute}
				producer, err := g.NewProducer(config)
				if err != nil {
					return err
				}
				for range records {
					producer.Send(events, gateway.Record{})
				}
				offsets := []gateway.Offset{{TopicPartition: events, Offset: 7}}
				result := producer.Commit(joined.Generation, offsets)
				if result.Outcome != c.outcome || injected != 1 {
					t.Errorf("%s, %d records: %v after %d timeouts, want %v after 1",
						c.point, records, result.Outcome, injected, c.outcome)
				}
				own.Sleep(time.Second) // an EndTxn in flight arrives
				// The successor ends the transactions of both IDs.
				if _, err := g.NewProducer(config); err != nil {
					return err
				}
				offsets, err = g.FetchOffsets("group", []gateway.TopicPartition{events})
				if err == nil && offsets[0].Offset != c.committed {
					t.Errorf("%s, %d records: committed offset %d, want %d",
						c.point, records, offsets[0].Offset, c.committed)
				}
				return err
			})
		}
	}
}

func TestTimeoutsDuringBackgroundJoin(t *testing.T) {
	for _, point := range []simgateway.Point{simgateway.AfterJoin, simgateway.AfterSync} {
		runClient(t, func(own *task.Task, o simgateway.Options) error {
			o.Inject = func(p simgateway.Point) bool {
				own.Sleep(time.Millisecond) // allowed only in the gateway's task
				return p == point
			}
			member := newMember(simgateway.New(own, o))
			member.StartJoin(nil)
			if _, done, err := member.AwaitJoin(time.Minute); !done || !gateway.Retriable(err) {
				t.Errorf("%s: done is %t with the error %v, want a retriable error", point, done, err)
			}
			member.StartJoin(nil)
			own.Sleep(10 * time.Second)
			if status := member.Status(); status != gateway.Stable {
				t.Errorf("%s: status %v without AwaitJoin, want Stable", point, status)
			}
			return nil
		})
	}
}

func TestStopInterruptsJoin(t *testing.T) {
	runClient(t, func(own *task.Task, o simgateway.Options) error {
		g := simgateway.New(own, o)
		slow := newMember(g)
		if _, err := slow.Join(nil); err != nil {
			return err
		}
		var stoppedAt time.Time
		own.Loop().Spawn("SIGTERM", func(t *task.Task) {
			t.Sleep(5 * time.Second)
			stoppedAt = g.Now()
			g.Stop()
		})
		_, err := newMember(g).Join(nil)
		if late := g.Now().Sub(stoppedAt); !errors.Is(err, gateway.ErrStopped) || late > 0 {
			t.Errorf("Join returned %v, %v after the stop; want ErrStopped at once", err, late)
		}
		own.Sleep(2 * time.Second)
		if status := slow.Status(); status != gateway.Rebalancing {
			t.Errorf("the other member has the status %v, want Rebalancing", status)
		}
		return nil
	})
}
