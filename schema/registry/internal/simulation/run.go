package simulation

import (
	"fmt"
	"maps"
	"time"

	"odradek/client/gateway"
	"odradek/schema/registry/instance"
	"odradek/sim"
	"odradek/sim/chance"
	"odradek/sim/testbed"
)

// The rules that a run checks.
const (
	// Rule id-keeps-its-schema: A schema ID never comes to mean another schema.
	ruleID = "id-keeps-its-schema"
	// Rule acknowledged-write-commits-once: An acknowledged write is committed exactly once, and has
	// the requested effect.
	ruleOnce = "acknowledged-write-commits-once"
	// Rule versions-rise: A new version of a subject is higher than the earlier ones.
	ruleVersions = "versions-rise"
	// Rule checked-against-predecessors: A write is decided on the latest committed state. A new
	// version neither repeats an earlier one nor violates the compatibility level.
	ruleChecked = "checked-against-predecessors"
	// Rule replay-gives-the-same-state: A replay of the topic, and every instance, has the committed
	// state.
	ruleReplay = "replay-gives-the-same-state"
	// Rule catch-up-sees-acknowledged-writes: An instance that has caught up has every write that was
	// acknowledged before.
	ruleFresh = "catch-up-sees-acknowledged-writes"
	// Rule snapshot-is-a-committed-state: A read sees only a state that was committed.
	ruleRead = "snapshot-is-a-committed-state"
	// Rule log-reports-a-loss-and-no-false-alarm: An instance logs the loss of the topic, and reports
	// no problem that does not exist.
	ruleLog = "log-reports-a-loss-and-no-false-alarm"
	// Rule progress: Without faults, instances retry their requests, catch up and stop in time.
	ruleProgress = "progress"
)

const (
	topic      = instance.DefaultTopic
	lossLogged = "loss.logged" // a key of run.reached
)

// run is the state that outlives the instances.
type run struct {
	bed     *testbed.Bed
	random  chance.Stream
	brokers int
	reached map[string]int
	calm    bool // the fault phase has ended
	frozen  bool // instances that start now only read
	deleted bool // the deletion of the main topic has begun

	inherited    []gateway.Record // what another registry left in the first topic
	inheritedIn  topicID
	meanings     map[schemaID]string
	highest      map[string]int // the highest ID in meanings, by context
	requests     []*request
	acknowledged []*decision
	reads        []read
	servers      []*server
}

type topicID = [16]byte

// Run runs one seed. With log set, the report's story includes the logs of brokers and instances.
func Run(seed uint64, log bool) testbed.Report {
	r := &run{random: chance.New(seed, "registry"), reached: map[string]int{},
		meanings: map[schemaID]string{}, highest: map[string]int{}}
	r.brokers = 1 + 2*r.below(2)
	r.bed = testbed.New(testbed.Config{Seed: seed, Brokers: r.brokers, Instances: 2 + r.below(2),
		Main: r.serve, FollowAll: true, Log: log})
	if r.random.OneIn(2) {
		r.bed.TombstoneRetention = 4 * time.Second
	}
	if r.random.OneIn(2) {
		r.inherit()
	}
	r.bed.Operation.Run = func() { r.operate(seed) }
	r.bed.Run(nil)
	if r.brokers > 1 && seed%3 == 0 {
		r.deposeLeaders()
	}
	r.calm = true
	r.finish()
	report := r.bed.Close()
	maps.Copy(report.Reached, r.reached)
	return report
}

// inherit creates the topic with records in the spellings of Karapace and Redpanda.
func (r *run) inherit() {
	r.bed.ProvideTopic(testbed.CompactEagerly(gateway.TopicSpec{Name: topic, Partitions: 1,
		Configs: []gateway.TopicConfig{{Name: "cleanup.policy", Value: "compact"}}}))
	r.inheritedIn = r.bed.Topic(topic).ID
	for i, key := range []string{
		`{"keytype":"SCHEMA","seq":0,"node":1,"subject":"a","version":1,"magic":1}`,
		`{"subject":"b","version":1,"magic":1,"keytype":"SCHEMA"}`,
	} {
		r.inherited = append(r.inherited, gateway.Record{Key: []byte(key), Value: fmt.Appendf(nil,
			`{"subject":"%c","version":1,"id":%d,"schema":%q,"deleted":false}`,
			'a'+i, i+1, schemaText("int", i))})
	}
	r.bed.Do("write the old registry's records", func(g gateway.Gateway) error {
		p, err := g.NewProducer(gateway.ProducerConfig{Timeout: testbed.RecoveryTimeout})
		if err != nil {
			return err
		}
		defer p.Close()
		for _, record := range r.inherited {
			record.Timestamp = g.Now().UnixMilli()
			p.Send(gateway.TopicPartition{Topic: topic}, record)
		}
		return p.Commit(gateway.Generation{}, nil).Err
	})
}

// operate deletes one of the topics, once a transaction has saved the highest IDs in both. In other
// runs it disconnects an instance until tombstones that it has not read can have expired.
func (r *run) operate(seed uint64) {
	r.await("no registration has succeeded", func() bool { return r.reached["register"] > 0 })
	if r.bed.Failed() {
		return
	}
	switch seed % 4 {
	case 0:
		if retention := r.bed.TombstoneRetention; retention > 0 {
			reconnect := r.bed.Withdraw(r.servers[len(r.servers)-1].process, true)
			r.bed.Wait(2 * retention)
			reconnect()
			r.bed.Reach("instance.disconnected")
		}
	case 1:
		r.deleted = true
		r.bed.DeleteTopic(topic)
		r.bed.Reach("topic.deleted")
	case 2:
		r.bed.StopAll()
		r.deleted = true
		r.bed.DeleteTopic(topic)
		r.bed.StartAll(0)
		r.bed.Reach("topic.deleted-while-down")
	case 3:
		r.bed.DeleteTopic(topic + instance.IDsSuffix)
		r.bed.Reach("topic.ids-deleted")
	}
}

// deposeLeaders isolates each broker in turn, and reads through it while the instances write.
func (r *run) deposeLeaders() {
	for index := range r.brokers {
		r.bed.Wait(2 * time.Second) // the ISRs grow again
		r.bed.IsolateBroker(index, func(g gateway.Gateway) {
			follower := instance.NewFollower(g, instance.Config{Timeout: testbed.TransactionTimeout})
			defer follower.Close()
			for range 8 {
				_ = r.readCurrent(follower, "a client of an isolated broker") // it may fail
				_ = g.Sleep(500 * time.Millisecond)                           // nothing stops this gateway
			}
		})
		r.bed.Reach("broker.isolated")
	}
}

// finish lets each instance write once more, and compares their states with the model's.
func (r *run) finish() {
	r.await("an instance has not finished its last write", func() bool {
		return r.allServers(func(s *server) bool { return s.finished })
	})
	r.frozen = true
	r.bed.Sync()
	if r.bed.Failed() {
		return
	}
	history := r.replayCommits()
	for _, q := range r.requests {
		r.checkOutcome(q)
	}
	want := history[len(history)-1]
	if got := describe(r.reload(topic)); got != want {
		r.fail(ruleReplay, "the topic has\n%sinstead of\n%s", got, want)
	}
	r.reload(topic + instance.IDsSuffix)
	if !r.bed.Await(func() bool {
		return r.allServers(func(s *server) bool {
			return describe(s.follower.Snapshot().State) == want
		})
	}) {
		r.fail(ruleReplay, "an instance's state differs from the committed one:\n%s", want)
	}
	for _, read := range r.reads {
		r.checkRead(history, read)
	}
	if r.deleted && r.reached[lossLogged] == 0 {
		r.fail(ruleLog, "no instance has logged the loss of the topic")
	}
	if !r.bed.Stop() {
		r.fail(ruleProgress, "an instance did not stop")
	}
	r.bed.Sync() // lets the testbed check the outcome of every commit
}

// allServers reports whether instances are running, and all of them satisfy a condition.
func (r *run) allServers(satisfies func(*server) bool) (all bool) {
	for _, s := range r.servers {
		if !s.process.Alive() {
			continue
		} else if all = s.follower.Snapshot() != nil && satisfies(s); !all {
			break
		}
	}
	return all
}

func (r *run) await(problem string, done func() bool) {
	if !r.bed.Await(done) {
		r.fail(ruleProgress, "%s after %v", problem, testbed.RecoveryTimeout)
	}
}

func (r *run) fail(rule, format string, args ...any) {
	if !r.bed.Failed() {
		r.bed.World.FailWith(
			&sim.Failure{Rule: rule, Who: "checker", Reason: fmt.Sprintf(format, args...)})
	}
}

func (r *run) below(n int) int { return int(r.random.Below(uint64(n))) }

func choose[T any](r *run, values ...T) T { return values[r.below(len(values))] }
