package live

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/core/kafka"
	"odradek/jepsen/check"
	"odradek/netio/wait"
)

const (
	// loadMin is the shortest time under load between two kills, enough to serve the first requests.
	loadMin = 20 * time.Millisecond
	// LoadMax is the default for Kill.Load, enough to roll a few segments.
	LoadMax = 400 * time.Millisecond
	// segmentBytes is the smallest valid segment.bytes, so that every round rolls segments.
	segmentBytes = "1048576"
	// stepTimeout limits each step of the harness, including retries across restarts.
	stepTimeout = 2 * time.Minute
)

// Kill is a test that repeatedly kills brokers under load.
type Kill struct {
	// Nodes is the number of brokers in the cluster; 0 means 1.
	Nodes int
	// Binary is the path of the odradek executable. Dir is an empty directory for the brokers.
	Binary, Dir string
	// External allows Binary to be any program that takes the arguments of odradek serve, including a
	// wrapper that does not exec, or the directory or start script of an Apache Kafka distribution.
	External bool
	// Rounds is the number of faults to inject.
	Rounds int
	// Producers is the number of producers. Every fourth is not idempotent.
	Producers int
	// Partitions is the partition count of the producers' topic.
	Partitions int32
	// Load is the longest time under load between two faults; 0 means LoadMax.
	Load time.Duration
	// NetworkPartitions enables network partitions that isolate one node of a cluster.
	NetworkPartitions bool
	// Bulk adds background load.
	Bulk Bulk
	// Groups adds consumer groups that read the producers' topic.
	Groups Groups
	// Transactions adds transactional clients, which use separate topics.
	Transactions Transactions
	// Seed seeds the choice of faults and records. It does not make a run reproducible.
	Seed uint64
	// Settings are additional arguments for odradek serve.
	Settings []string
	// LosePower, if not nil, is passed to each broker as Process.LosePower.
	LosePower func() error
	// Progress, when not nil, is called after each round, on one goroutine.
	Progress func(Round)
	// Checking, if not nil, is called often during the final check, with its current step.
	Checking func(step string)
	// UpgradeFrom, if set, is an older binary with which the cluster starts. The nodes are then
	// upgraded to Binary one by one. This requires Nodes >= 3 and Rounds >= Nodes.
	UpgradeFrom string
	// History, if not nil, receives the operations on the logs and the faults, in the format of
	// docs/reference/history-format.md, even if Run fails.
	History io.Writer
}

// Round describes one fault and the recovery from it.
type Round struct {
	// Number counts from 1.
	Number int
	// Killed is the number of brokers killed at once. It is 0 if a broker was instead paused, shut
	// down cleanly (Stopped) or partitioned from the others (Isolated).
	Killed            int
	Stopped, Isolated bool
	// Takeover is how long the faulted broker's partitions were unavailable for writes before new
	// leaders took over. It is 0 if the round did not wait for new leaders.
	Takeover time.Duration
	// InRecovery is the number of additional kills during startup.
	InRecovery int
	// Restart is the time from launching the process to its first response.
	Restart time.Duration
	// Recovery is the breakdown of the Restart time, taken from the broker's log.
	Recovery Recovery
	// Acknowledged counts records since the beginning of the run.
	Acknowledged int
}

// Killed is the result of Kill.Run.
type Killed struct {
	Verdict check.Verdict
	Rounds  []Round
	// Acknowledged counts the records that must be in the log, and Unknown those whose outcome is
	// unknown.
	Acknowledged, Unknown int
	// Commits is the number of acknowledged offset commits.
	Commits int
	// Ended counts the transactions by outcome.
	Ended Ended
	// Read is how many records the final scan found.
	Read int
	// Linearizable is the result of Porcupine's search, which ordered Searched operations. Verdict
	// includes it.
	Linearizable check.Result
	Searched     int
	// Took is the duration of the run.
	Took time.Duration
}

// Times calls of for each round, and returns the positive results in ascending order.
func (k *Killed) Times(of func(Round) time.Duration) []time.Duration {
	var all []time.Duration
	for _, r := range k.Rounds {
		if one := of(r); one > 0 {
			all = append(all, one)
		}
	}
	slices.Sort(all)
	return all
}

// killRun is the state of a running Kill.
type killRun struct {
	Kill
	cluster  *cluster
	topic    *topic
	recorder recorder
	random   *rand.Rand
	admin    *kgo.Client
	// bulk, groups and transactions are nil if not configured; probe is nil for a single broker.
	bulk         *bulk
	groups       *groupWorkload
	transactions *transactionWorkload
	probe        *probe
	// inject applies a round's fault, and returns when all brokers respond again.
	inject func(context.Context, *Round) error
	result Killed
	// slowStart is how long foreign brokers took to start, or 0.
	slowStart time.Duration
	// lacksRecovery is set once an external broker has not logged its recovery times.
	lacksRecovery bool
}

// Run runs the test. It returns an error if the run could not be completed. Violations are reported
// in the verdict.
func (k Kill) Run(ctx context.Context) (*Killed, error) {
	r, err := k.newRun()
	if err != nil {
		return nil, err
	}
	return r.run(ctx)
}

// newRun configures a run without starting anything.
func (k Kill) newRun() (*killRun, error) {
	if k.UpgradeFrom != "" && (k.Nodes < 3 || k.Rounds < k.Nodes) {
		return nil, errors.New("a rolling upgrade requires at least 3 nodes, and a round for each")
	}
	brokers, err := newCluster(max(k.Nodes, 1), cmp.Or(k.UpgradeFrom, k.Binary), k.Dir, k.settings())
	if err != nil {
		return nil, err
	}
	r := &killRun{Kill: k, random: rand.New(rand.NewPCG(k.Seed, 0)), cluster: brokers}
	r.recorder.history.Rules = check.Rules{StaleFetch: brokers.replicated(),
		Elections: brokers.replicated()}
	for _, p := range r.cluster.processes {
		p.LosePower = k.LosePower
	}
	r.inject = r.injectFault
	if k.External {
		return r, r.configureExternal()
	}
	return r, nil
}

func (r *killRun) run(ctx context.Context) (*Killed, error) {
	began := time.Now()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if err := r.setUp(ctx); err != nil {
		return nil, r.abandon(err)
	}
	defer r.admin.Close()
	if err := r.underLoad(ctx); err != nil {
		if r.History != nil {
			r.salvage(ctx)
		}
		return nil, r.abandon(err)
	}
	if err := r.cluster.close(); err != nil {
		return nil, r.abandon(err)
	}
	r.checking("logs, groups and transactions")
	r.result.Verdict = r.recorder.verdict()
	r.result.Acknowledged, r.result.Unknown = r.recorder.counts()
	r.result.Commits, r.result.Ended = r.recorder.commitsAcknowledged, r.recorder.ended()
	for _, s := range r.recorder.history.Scans {
		r.result.Read += len(s.Records)
	}
	r.result.Took = time.Since(began)
	if err := r.writeHistory(r.History, nil); err != nil {
		return nil, err
	}
	if err := r.search(ctx); err != nil {
		return nil, err
	}
	return &r.result, nil
}

// settings returns the additional arguments for odradek serve.
func (k *Kill) settings() []string {
	var all []string
	if k.Groups.Count > 0 || k.Transactions.Transformers > 0 {
		all = append(all, groupSettings()...)
	}
	if k.Transactions.Producers > 0 {
		all = append(all, transactionSettings()...)
	}
	return append(all, k.Settings...)
}

// startBrokers starts the brokers for the first time.
func (r *killRun) startBrokers(ctx context.Context) error {
	if r.NetworkPartitions && r.cluster.replicated() {
		if err := r.cluster.relay(); err != nil {
			return err
		}
	}
	for _, p := range r.cluster.processes {
		if err := p.format(ctx); err != nil {
			return err
		}
	}
	began := time.Now()
	if err := r.cluster.start(ctx); err != nil || !r.External {
		return err
	}
	took := time.Since(began)
	err := r.identify(ctx)
	if r.cluster.foreign {
		r.slowStart = took
	}
	return err
}

// setUp starts the brokers and creates the topics.
func (r *killRun) setUp(ctx context.Context) error {
	if err := r.startBrokers(ctx); err != nil {
		return err
	}
	var err error
	r.admin, err = kgo.NewClient(clientOptions(r.cluster.bootstrap())...)
	if err != nil {
		return err
	}
	if r.topic, err = createTopic(ctx, kadm.NewClient(r.admin), r.Partitions, "kill"); err != nil {
		r.admin.Close()
		return err
	}
	r.recorder.history.Names = map[kafka.TopicID]string{r.topic.id: r.topic.name}
	if r.cluster.replicated() {
		if err := createProbeTopic(ctx, r.admin); err != nil {
			r.admin.Close()
			return err
		}
		if r.probe, err = startRecordsProbe(ctx, r.cluster.bootstrap()); err != nil {
			r.admin.Close()
			return err
		}
	}
	if r.Bulk.Partitions == 0 {
		return nil
	}
	r.bulk, err = newBulk(ctx, r.Bulk, &r.recorder, r.admin, r.cluster.bootstrap())
	if err == nil {
		err = r.bulk.fill(ctx)
	}
	if err != nil {
		r.admin.Close()
	}
	return err
}

// createTopic creates a workload topic with small segments, and waits until its leaders serve it.
// Before that they may return UNKNOWN_TOPIC_ID, which is a violation for the consumers.
func createTopic(ctx context.Context, admin *kadm.Client, partitions int32,
	name string) (*topic, error) {
	bytes := segmentBytes
	created, err := admin.CreateTopic(ctx, partitions, -1,
		map[string]*string{"segment.bytes": &bytes}, name)
	if err != nil {
		return nil, fmt.Errorf("create topic %s: %w", name, err)
	}
	err = wait.For(ctx, retryBackoff, stepTimeout, func() error {
		ends, err := admin.ListEndOffsets(ctx, name)
		if err = cmp.Or(err, ends.Error()); err == nil && len(ends[name]) != int(partitions) {
			return kerr.LeaderNotAvailable
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("wait for the leaders of topic %s: %w", name, err)
	}
	return &topic{name: created.Topic, id: kafka.TopicID(created.ID), partitions: partitions}, nil
}

// underLoad runs the rounds under the client workload, and then the final scan.
func (r *killRun) underLoad(ctx context.Context) error {
	reading, stopReading := context.WithCancel(ctx)
	defer stopReading()
	producing, cancelProducers := context.WithCancel(ctx)
	defer cancelProducers()
	stop := make(chan struct{})
	var producers, readers sync.WaitGroup
	for i := range r.Producers {
		p, err := newProducer(ctx, i+1, r.topic, &r.recorder, r.Seed, r.cluster.bootstrap(), i%4 != 3)
		if err != nil {
			return err
		}
		producers.Go(func() { p.run(producing, stop) })
	}
	follow, err := newReader(r.Producers+1, r.topic, &r.recorder, r.cluster.bootstrap())
	if err != nil {
		return err
	}
	readers.Go(func() { follow.run(reading) })
	if r.bulk != nil {
		readers.Go(func() { r.bulk.run(reading) })
	}

	if r.Groups.Count > 0 {
		r.groups = startGroups(ctx, r.Groups, r.topic, &r.recorder, r.admin, r.cluster.bootstrap(),
			r.Producers+4, r.Seed)
		defer r.groups.close()
	}
	if r.Transactions.Producers > 0 {
		r.transactions = &transactionWorkload{Transactions: r.Transactions, recorder: &r.recorder,
			seed: r.Seed, stop: stop, bootstrap: r.cluster.bootstrap(), admin: kadm.NewClient(r.admin)}
		if err := r.transactions.start(producing, r.Partitions); err != nil {
			return err
		}
	}
	err = r.rounds(ctx)
	close(stop)
	deadline := time.AfterFunc(stepTimeout, cancelProducers)
	if err != nil {
		cancelProducers()
	}
	producers.Wait()
	if r.transactions != nil {
		r.transactions.wait()
	}
	if !deadline.Stop() && err == nil {
		err = fmt.Errorf("the producers did not stop within %v", stepTimeout)
	}
	stopReading()
	readers.Wait()
	if r.probe != nil {
		r.probe.stop()
	}
	if err != nil {
		return err
	}
	return r.settle(ctx)
}

// settle records the final state after the producers have stopped.
func (r *killRun) settle(ctx context.Context) error {
	// Kill and restart all brokers first, so that the checks see only data that reached the disk.
	r.recorder.fault("kill", r.cluster.processes...)
	if err := r.cluster.restart(ctx); err != nil {
		return err
	}
	r.recorder.healed()
	if r.bulk != nil {
		if err := r.bulk.check(ctx, r.admin); err != nil {
			return err
		}
	}
	if r.groups != nil {
		if err := r.groups.settle(ctx); err != nil {
			return err
		}
		r.groups.close()
	}
	if r.transactions != nil {
		if err := r.retry(ctx, r.transactions.settle); err != nil {
			return err
		}
	}
	return r.scan(ctx)
}

// scan makes the final reads of the producers' topic.
func (r *killRun) scan(ctx context.Context) error {
	return r.retry(ctx, func(ctx context.Context) error {
		return scan(ctx, r.Producers+3, r.topic, &r.recorder, r.cluster.bootstrap())
	})
}

// retry calls a function until it succeeds. It retries only retriable errors, which occur during
// leader elections. A single Odradek node has none.
func (r *killRun) retry(ctx context.Context, do func(ctx context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	elects := r.cluster.replicated() || r.cluster.foreign
	retriable := func(err error) bool { return elects && kerr.IsRetriable(err) }
	return wait.Retry(ctx, retryBackoff, stepTimeout, retriable, func() error { return do(ctx) })
}

// rounds injects one fault per round and records the end offsets after each.
func (r *killRun) rounds(ctx context.Context) error {
	longest := cmp.Or(r.Load, LoadMax)
	for number := 1; number <= r.Rounds; number++ {
		if err := r.awaitLoad(ctx); err != nil {
			return fmt.Errorf("round %d: %w", number, errors.Join(err, r.cluster.exitError()))
		}
		if !wait.Sleep(ctx, loadMin+rand.N(max(1, longest-loadMin))) {
			return ctx.Err()
		}
		if err := r.cluster.exitError(); err != nil {
			return fmt.Errorf("round %d: %w", number, err)
		}
		round := Round{Number: number}
		err := r.inject(ctx, &round)
		if err == nil {
			r.recorder.healed()
			err = r.retry(ctx, func(ctx context.Context) error {
				return listEndOffsets(ctx, r.Producers+2, r.topic, &r.recorder, r.admin)
			})
		}
		if err != nil {
			return fmt.Errorf("round %d: %w", number, errors.Join(err, r.cluster.exitError()))
		}
		round.Acknowledged, _ = r.recorder.counts()
		r.result.Rounds = append(r.result.Rounds, round)
		if r.Progress != nil {
			r.Progress(round)
		}
	}
	return nil
}
