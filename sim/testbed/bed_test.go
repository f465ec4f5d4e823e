package testbed_test

import (
	"errors"
	"slices"
	"testing"
	"time"

	"odradek/client/gateway"
	"odradek/sim"
	"odradek/sim/testbed"
)

// count writes consecutive numbers, one per transaction. It moves on to the next number even if a
// commit fails.
func count(p *testbed.Process, to gateway.TopicPartition, next *int64) error {
	for p.Gateway.Sleep(time.Millisecond) == nil {
		producer, err := p.Gateway.NewProducer(gateway.ProducerConfig{TransactionalID: p.ID,
			Timeout: testbed.TransactionTimeout})
		for err == nil && p.Gateway.Sleep(100*time.Millisecond) == nil {
			*next++
			p.Note = *next
			producer.Send(to, gateway.Record{Timestamp: *next})
			if err = producer.Commit(gateway.Generation{}, nil).Err; err != nil {
				producer.Close()
			}
		}
	}
	return nil
}

func TestReceiptsIdentifyTheCommittedTransactions(t *testing.T) {
	numbers := gateway.TopicPartition{Topic: "numbers"}
	failed := 0
	for seed := range uint64(6) {
		var attempts int64
		bed := testbed.New(testbed.Config{Seed: seed, Brokers: 1 + 2*int(seed%2), Instances: 2,
			Main: func(p *testbed.Process) error { return count(p, numbers, &attempts) }})
		bed.CreateTopics([]gateway.TopicSpec{{Name: numbers.Topic, Partitions: 1}})
		bed.Follow(numbers)
		bed.Run(nil)
		stopped := bed.Stop()
		bed.Sync()
		var noted, logged []int64
		for _, c := range bed.Committed() {
			noted = append(noted, c.Note.(int64))
		}
		for _, r := range bed.Reread(numbers) {
			logged = append(logged, r.Timestamp)
		}
		if f := bed.Close().Failure; f != nil || !stopped {
			t.Fatalf("seed %d: stopped: %v, failure: %v", seed, stopped, f)
		}
		slices.Sort(noted)
		slices.Sort(logged)
		if len(logged) == 0 || !slices.Equal(noted, logged) {
			t.Errorf("seed %d: the receipts name %v, but the log has %v", seed, noted, logged)
		}
		failed += int(attempts) - len(logged)
	}
	if failed == 0 {
		t.Error("no transaction failed")
	}
}

func TestAnErrorFromMainFailsTheRun(t *testing.T) {
	bed := testbed.New(testbed.Config{Brokers: 1, Instances: 1,
		Main: func(*testbed.Process) error { return errors.New("broken") }})
	bed.Run(nil)
	if f := bed.Close().Failure; f == nil || f.Rule != testbed.RuleExit || f.Reason != "broken" {
		t.Fatalf("failure: %v", f)
	}
}

// Without a second broker, the tester would wait for such a fault until the run fails.
func TestAwaitEndsLastingFaults(t *testing.T) {
	bed := testbed.New(testbed.Config{Brokers: 1, Instances: 1,
		Main: func(p *testbed.Process) error {
			for p.Gateway.Sleep(time.Second) == nil {
			}
			return nil
		}})
	ended := false
	bed.Operation.Run = func() {
		nodes := bed.World.Nodes()
		broker := slices.IndexFunc(nodes, func(n *sim.Node) bool { return n.Name() == "broker-1" })
		disk := nodes[broker].Disk()
		disk.Break(true)
		ended = bed.Await(func() bool { return !disk.Broken() })
	}
	bed.Run(nil)
	if f := bed.Close().Failure; f != nil || !ended {
		t.Fatalf("ended: %v, failure: %v", ended, f)
	}
}
