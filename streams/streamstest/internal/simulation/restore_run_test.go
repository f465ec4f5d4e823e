package simulation_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"odradek/client/gateway"
	"odradek/client/manifest"
	"odradek/core/protocol/statetopic"
	"odradek/sim/testbed"
	"odradek/streams/internal/engine"
	"odradek/streams/internal/graph"
	"odradek/streams/state"
)

// restoreRun takes the ledger through a disaster, as an operator would.
type restoreRun struct {
	*testing.T
	disaster
	bed        *testbed.Bed
	random     *rand.Rand
	partitions int32
	sized      bool
	compacted  bool // the changelogs are compacted, and the repartition topic trimmed, within the run

	serial   int      // of the last entry
	produced []string // the entries of the lost cluster
	lostID   [16]byte // of the topic entries in the lost cluster
	opened   int      // how many tasks have started since the restore
	stops    int
	stopped  *manifest.IncidentError // the last one
}

func runRestore(t *testing.T, d disaster, seed uint64) *restoreRun {
	random := rand.New(rand.NewPCG(seed, 0))
	r := &restoreRun{T: t, disaster: d, random: random, partitions: 1 + random.Int32N(3),
		sized: random.IntN(2) == 0, compacted: random.IntN(3) == 0}
	if d.gate != nil {
		r.partitions = max(r.partitions, 2)
	}
	explain := os.Getenv("ODRADEK_EXPLAIN") != ""
	r.bed = testbed.New(testbed.Config{Seed: seed, Brokers: 1 + 2*random.IntN(2),
		Instances: 1 + random.IntN(2), Main: r.main, FollowAll: true, Tiered: true, Log: explain})
	defer func() {
		report := r.bed.Close()
		if explain {
			t.Log(strings.Join(report.Story, "\n"))
		}
		if report.Failure != nil {
			t.Error(report.Failure)
		}
	}()
	r.createTopics()
	r.bed.Operation = testbed.Operation{Run: r.operate, Held: 2 * accounts}
	r.bed.Run(r.entries(6 * accounts))
	r.awaitProcessed()
	r.bed.Stop()
	r.bed.Sync()
	r.check()
	return r
}

func (r *restoreRun) main(p *testbed.Process) error {
	g, err := graph.Of(ledger(r.disaster, r.sized)).Build()
	if err != nil {
		return err
	}
	maintenance := time.Hour
	if r.compacted {
		maintenance = 2 * time.Second
	}
	counter := &taskCounter{run: r}
	e, err := engine.New(engine.Config{Graph: g, Gateway: p.Gateway, InstanceID: p.ID,
		Logger: p.Logger, Observer: counter, Standbys: 1, CommitInterval: 50 * ms,
		AtLeastOnce:    r.atLeastOnce,
		Backend:        state.Memory{Files: p.Files, SnapshotBytes: 64},
		SessionTimeout: testbed.SessionTimeout, ProcessingTimeout: 2 * testbed.SessionTimeout,
		TransactionTimeout: testbed.TransactionTimeout, MaintenanceInterval: maintenance})
	if err != nil {
		return err
	}
	counter.engine = e
	err = e.Run()
	if incident, ok := errors.AsType[*manifest.IncidentError](err); ok {
		r.stopped = incident
		r.stops++
		return nil // the supervisor restarts the instance
	}
	return err
}

// taskCounter counts the tasks that an engine starts.
type taskCounter struct {
	engine.NoObserver
	run    *restoreRun
	engine *engine.Engine
}

// Opened implements engine.Observer. An instance that has yet to notice the loss of the cluster may
// start a task on the lost topics, which decides nothing.
func (c *taskCounter) Opened(engine.TaskID, []gateway.Offset) {
	if c.engine.Topics().IDs[entries] != c.run.lostID {
		c.run.opened++
	}
}

// createTopics also creates the internal topics, to choose their backup and compaction.
func (r *restoreRun) createTopics() {
	var specs []gateway.TopicSpec
	names := []string{entries, lists, sizes, regrouped, listsLog, sizesLog, ledgerManifest}
	if r.global {
		names = append(names, rates)
	}
	for _, name := range names {
		spec := gateway.TopicSpec{Name: name, Partitions: r.partitions}
		set := func(name, value string) {
			spec.Configs = append(spec.Configs, gateway.TopicConfig{Name: name, Value: value})
		}
		set("retention.ms", "-1")
		if name == ledgerManifest {
			spec.Partitions = 1
		}
		if slices.Contains(r.notBackedUp, name) {
			set("remote.storage.enable", "false")
			set(statetopic.Setting, statetopic.None)
		}
		if r.compacted && (name == listsLog || name == sizesLog) {
			set("cleanup.policy", "compact")
			spec = testbed.CompactEagerly(spec)
		} else {
			set("cleanup.policy", "delete")
		}
		specs = append(specs, spec)
	}
	r.bed.CreateTopics(specs)
}

func (r *restoreRun) entries(count int) (input []testbed.Input) {
	for range count {
		r.serial++
		input = append(input, testbed.Input{
			To:     gateway.TopicPartition{Topic: entries, Partition: r.random.Int32N(r.partitions)},
			Record: gateway.Record{Value: fmt.Appendf(nil, "%c%d", 'a'+r.serial%accounts, r.serial)}})
	}
	return input
}

func (r *restoreRun) operate() {
	r.updateRates()
	r.awaitProcessed()
	if r.legacy {
		r.bed.StopAll()
		r.removeFacts()
	}
	if r.gate != nil {
		r.reorder()
	}
	r.bed.AwaitUploads()
	r.diverge()
	for _, record := range r.read(entries) {
		r.produced = append(r.produced, string(record.Value))
	}
	survives, twice := r.random.IntN(2) == 0, r.random.IntN(2) == 0
	if !survives {
		r.bed.StopAll()
	}
	r.lostID = r.bed.Topic(entries).ID
	r.bed.LoseCluster()
	if !survives && twice {
		r.bed.RestoreCluster()
		r.bed.AwaitUploads()
		r.bed.LoseCluster()
	}
	r.bed.StartAll(0)
	r.bed.Wait(time.Duration(r.random.IntN(3000)) * ms)
	r.opened = 0
	r.bed.RestoreCluster()
	const restarts = 4
	r.await("a task or a stop", func() bool { return r.opened > 0 || r.stops > restarts })
	r.checkDecision()
	if r.stopped != nil {
		r.remedy()
	}
	r.bed.ReleaseInput()
}

// diverge processes more input while the uploads end.
func (r *restoreRun) diverge() {
	if len(r.stale) > 0 {
		r.bed.HoldUploads(r.partitionsOf(r.stale)...)
		r.updateRates()
		r.produce(2 * accounts)
		r.awaitProcessed()
	}
	scattered := r.partitionsOf(r.scattered)
	for _, i := range r.random.Perm(len(scattered)) {
		r.bed.HoldUploads(scattered[i])
		if r.random.IntN(2) == 0 {
			r.produce(1 + r.random.IntN(accounts))
			r.bed.Wait(time.Duration(r.random.IntN(400)) * ms)
		}
	}
	r.bed.AwaitUploads()
}

// checkDecision checks the application's decision to stop or to continue.
func (r *restoreRun) checkDecision() {
	switch {
	case r.stopped == nil && r.stop != "":
		r.Fatalf("the application continues, want a stop with %q", r.stop)
	case r.stopped == nil:
	case r.opened > 0:
		r.Fatalf("a task has started despite this stop: %v", r.stopped)
	case r.atLeastOnce && !r.mayStop && r.hasOnlyLateOutput():
		// Nothing fences a former owner, whose late output looks like that of a lost commit.
	case r.stop == "" && !r.mayStop, !strings.Contains(r.stopped.Error(), r.stop):
		r.Fatalf("unexpected stop: %v", r.stopped)
	case r.repairable && !r.compacted && slices.ContainsFunc(r.stopped.Differences, isCertain):
		r.Fatalf("the application has not repaired itself: %v", r.stopped)
	default:
		r.Log(strings.Join(r.stopped.Differences, "\n"))
	}
}

// hasOnlyLateOutput reports whether each difference names surplus records of an output in which an
// entry has caused two updates.
func (r *restoreRun) hasOnlyLateOutput() bool {
	r.bed.Sync()
	for _, difference := range r.stopped.Differences {
		if strings.HasPrefix(difference, "with AtLeastOnce") {
			continue
		}
		topic, _, _ := strings.Cut(difference, "-")
		surplus := strings.Contains(difference, "no restored commit accounts for")
		if !surplus || len(r.read(topic)) <= len(r.read(entries)) {
			return false
		}
	}
	return true
}

func isCertain(difference string) bool { return !strings.Contains(difference, "several instances") }

// remedy has the effect of odradek streams reset, with or without --accept-restore.
func (r *restoreRun) remedy() {
	r.bed.StopAll()
	r.bed.Sync()
	defer r.bed.StartAll(0)
	if r.accept {
		r.bed.Do("accept", func(g gateway.Gateway) error {
			log := manifest.Log{Gateway: g, Application: "ledger"}
			return log.Record(manifest.Incident{ID: r.stopped.ID, Accepted: true})
		})
		return
	}
	for _, name := range []string{regrouped, listsLog, sizesLog, ledgerManifest} {
		r.bed.DeleteTopic(name)
	}
	r.alterOffsets([]string{entries}, func(o *gateway.Offset) {
		*o = gateway.Offset{TopicPartition: o.TopicPartition}
	})
}

func (r *restoreRun) removeFacts() {
	r.alterOffsets([]string{entries, regrouped}, func(o *gateway.Offset) {
		own, stamp := manifest.CutStamp(o.Metadata)
		if facts := stamp.Facts(); len(facts) > 0 {
			o.Metadata = own + stamp[:len(stamp)-len(manifest.Stamp{}.WithFacts(facts))].String()
		}
	})
}

func (r *restoreRun) alterOffsets(topics []string, alter func(*gateway.Offset)) {
	partitions := r.partitionsOf(topics)
	r.bed.Do("alter the offsets", func(g gateway.Gateway) error {
		offsets, err := g.FetchOffsets("ledger", partitions)
		if err != nil {
			return err
		}
		for i := range offsets {
			alter(&offsets[i])
		}
		return write(g, nil, offsets)
	})
}

func (r *restoreRun) produce(count int) {
	r.bed.Do("produce", func(g gateway.Gateway) error { return write(g, r.entries(count), nil) })
}

// updateRates adds a row to the global table, if there is one, and lets the instances load it.
func (r *restoreRun) updateRates() {
	if !r.global {
		return
	}
	row := testbed.Input{To: gateway.TopicPartition{Topic: rates},
		Record: gateway.Record{Key: []byte("a"), Value: []byte("1")}}
	r.bed.Do("add a row", func(g gateway.Gateway) error { return write(g, []testbed.Input{row}, nil) })
	r.bed.StopAll()
	r.bed.StartAll(0)
}

func write(g gateway.Gateway, input []testbed.Input, offsets []gateway.Offset) error {
	producer, err := g.NewProducer(gateway.ProducerConfig{Timeout: 10 * time.Second})
	if err != nil {
		return err
	}
	defer producer.Close()
	for _, in := range input {
		producer.Send(in.To, in.Record)
	}
	return producer.Commit(gateway.Generation{Group: "ledger", ID: -1}, offsets).Err
}

func (r *restoreRun) partitionsOf(names []string) (partitions []gateway.TopicPartition) {
	for _, name := range names {
		r.bed.Do("describe "+name, func(g gateway.Gateway) error {
			topics, err := g.DescribeTopics([]string{name})
			if err != nil || topics[0].Partitions == 0 {
				return errors.Join(err, errors.New("the topic is unknown"))
			}
			partitions = append(partitions, topics[0].All()...)
			return nil
		})
	}
	return partitions
}

// awaitProcessed waits until the group has committed the end of the input, and then that of the
// repartition topic.
func (r *restoreRun) awaitProcessed() {
	for _, name := range []string{entries, regrouped} {
		partitions := r.partitionsOf([]string{name})
		r.bed.Sync()
		r.await("the end of "+name, r.bed.Spawn("watch the lag", func(g gateway.Gateway) error {
			offsets, err := g.FetchOffsets("ledger", partitions)
			for _, o := range offsets {
				records := r.bed.Records(o.TopicPartition)
				if o.Offset < 0 || (len(records) > 0 && o.Offset <= records[len(records)-1].Offset) {
					return errors.New("the group lags")
				}
			}
			return err
		}))
	}
}

func (r *restoreRun) await(what string, done func() bool) {
	if !r.bed.Await(done) {
		r.Fatalf("timed out waiting for %s", what)
	}
}
