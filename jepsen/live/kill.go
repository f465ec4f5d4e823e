package live

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/core/kafka"
	"odradek/jepsen/check"
)

const (
	// loadMin bounds how long a broker lives under load between two kills: it
	// answers the first clients.
	loadMin = 20 * time.Millisecond
	// LoadMax is how long it lives at most, if the run does not say otherwise: it
	// rolls a few segments.
	LoadMax = 400 * time.Millisecond
	// segmentBytes makes every round cross segments: the smallest that a topic
	// may have.
	segmentBytes = "1048576"
	// stepWithin bounds each question of the run's own, over restarts.
	stepWithin = 2 * time.Minute
)

// Kill is a run that kills brokers under load, again and again.
type Kill struct {
	// Nodes is how many brokers there are, as one cluster; 0 is one, too.
	Nodes int
	// Binary is the odradek to run, Dir an empty directory for the broker.
	Binary, Dir string
	// Rounds is how often the broker is killed and started.
	Rounds int
	// Producers is how many clients write. Every fourth is not idempotent.
	Producers int
	// Partitions is how many partitions they write to.
	Partitions int32
	// Load is how long the broker lives under load at most; LoadMax if it is 0.
	Load time.Duration
	// Cuts has a node of a cluster also be cut off from the others.
	Cuts bool
	// Bulk is what else it has to carry.
	Bulk Bulk
	// Groups are consumer groups that read what is written.
	Groups Groups
	// Transactions are further clients, which write to topics of their own.
	Transactions Transactions
	// Seed draws when the broker is killed. It does not make a run repeatable.
	Seed uint64
	// Settings are further arguments of serve.
	Settings []string
	// LosePower, when not nil, is Process.LosePower of the broker.
	LosePower func() error
	// Progress, when not nil, is called after each round, on one goroutine.
	Progress func(Round)
	// UpgradeFrom, if set, is an older binary with which the cluster starts. Its nodes change to
	// Binary one by one, which requires at least 3 Nodes and as many Rounds.
	UpgradeFrom string
}

// Round is one kill and the start after it.
type Round struct {
	// Number counts from 1.
	Number int
	// Killed is how many brokers of a cluster were killed at once. It is 0 when one stood still
	// instead, was Stopped in order, or Cut off.
	Killed       int
	Stopped, Cut bool
	// Takeover is for how long nobody took records for a partition that the broker led, until
	// another one did; 0 when that was not awaited.
	Takeover time.Duration
	// InRecovery is how many starts were killed before the one that lived.
	InRecovery int
	// Restart is the time from the start of the process to its first answer.
	Restart time.Duration
	// Recovery is where that time went, by the broker's own account.
	Recovery Recovery
	// Acknowledged counts records since the beginning of the run.
	Acknowledged int
}

// Killed is what a run came to.
type Killed struct {
	Verdict check.Verdict
	Rounds  []Round
	// Acknowledged records must all be there, Unknown ones may.
	Acknowledged, Unknown int
	// Commits is how many commits of offsets were acknowledged.
	Commits int
	// Ended counts the transactions.
	Ended Ended
	// Read is how many records the final scan found.
	Read int
	// Took is the time of the whole run.
	Took time.Duration
}

// Times returns one figure of all rounds that have it, in ascending order.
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

// killing is a run in the making.
type killing struct {
	Kill
	cluster  *cluster
	topic    *topic
	recorder recorder
	random   *rand.Rand
	admin    *kgo.Client
	// bulk, groups and transactions are nil when there are none, probe when there is one broker.
	bulk         *bulk
	groups       *consumption
	transactions *transacting
	probe        *probe
	result       Killed
}

// Run does the run. An error means that it could not be brought to its end; what
// the clients saw is in the verdict.
func (k Kill) Run(ctx context.Context) (*Killed, error) {
	if k.UpgradeFrom != "" && (k.Nodes < 3 || k.Rounds < k.Nodes) {
		return nil, errors.New("a rolling upgrade requires at least 3 nodes, and a round for each")
	}
	began := time.Now()
	brokers, err := newCluster(max(k.Nodes, 1), cmp.Or(k.UpgradeFrom, k.Binary), k.Dir, k.settings())
	if err != nil {
		return nil, err
	}
	r := &killing{Kill: k, random: rand.New(rand.NewPCG(k.Seed, 0)), cluster: brokers}
	r.recorder.history.Rules = check.Rules{StaleFetch: brokers.elects(), Elections: brokers.elects()}
	for _, p := range r.cluster.processes {
		p.LosePower = k.LosePower
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if err := r.setUp(ctx); err != nil {
		return nil, errors.Join(err, r.cluster.close())
	}
	defer r.admin.Close()
	err = errors.Join(r.underLoad(ctx), r.cluster.close())
	if err != nil {
		return nil, err
	}
	r.result.Verdict = r.recorder.judge()
	r.result.Acknowledged, r.result.Unknown = r.recorder.counts()
	r.result.Commits, r.result.Ended = r.recorder.commitsAcknowledged, r.recorder.ended()
	for _, s := range r.recorder.history.Scans {
		r.result.Read += len(s.Records)
	}
	r.result.Took = time.Since(began)
	return &r.result, nil
}

// settings are the arguments of serve.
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

// setUp starts the brokers and makes the topic.
func (r *killing) setUp(ctx context.Context) error {
	if r.Cuts && r.cluster.elects() {
		if err := r.cluster.relay(); err != nil {
			return err
		}
	}
	if err := r.cluster.start(ctx); err != nil {
		return err
	}
	var err error
	r.admin, err = kgo.NewClient(clientOptions(r.cluster.bootstrap())...)
	if err != nil {
		return err
	}
	if r.topic, err = r.makeTopic(ctx, "kill"); err != nil {
		r.admin.Close()
		return err
	}
	r.recorder.history.Names = map[kafka.TopicID]string{r.topic.id: r.topic.name}
	if r.cluster.elects() {
		if err := createProbeTopic(ctx, r.admin); err != nil {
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

// makeTopic makes a topic for clients to write to.
func (r *killing) makeTopic(ctx context.Context, name string) (*topic, error) {
	bytes := segmentBytes
	made, err := kadm.NewClient(r.admin).CreateTopic(ctx, r.Partitions, -1,
		map[string]*string{"segment.bytes": &bytes}, name)
	if err != nil {
		return nil, fmt.Errorf("create a topic: %w", err)
	}
	return &topic{name: made.Topic, id: kafka.TopicID(made.ID), partitions: r.Partitions}, nil
}

// underLoad does the rounds while clients work, and the final scan.
func (r *killing) underLoad(ctx context.Context) error {
	reading, stopReading := context.WithCancel(ctx)
	defer stopReading()
	producing, giveUp := context.WithCancel(ctx)
	defer giveUp()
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
		if err := r.startTransactions(producing, stop); err != nil {
			return err
		}
	}
	err = r.rounds(ctx)
	close(stop)
	patience := time.AfterFunc(stepWithin, giveUp)
	if err != nil {
		giveUp()
	}
	producers.Wait()
	if r.transactions != nil {
		r.transactions.wait()
	}
	if !patience.Stop() && err == nil {
		err = fmt.Errorf("producers did not end within %v", stepWithin)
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

// settle looks at what there is when all clients have ended.
func (r *killing) settle(ctx context.Context) error {
	// What the page cache and the running brokers know must not help.
	if err := r.cluster.restart(ctx); err != nil {
		return err
	}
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
		if err := r.ask(ctx, r.transactions.settle); err != nil {
			return err
		}
	}
	return r.ask(ctx, func(ctx context.Context) error {
		return scan(ctx, r.Producers+3, r.topic, &r.recorder, r.cluster.bootstrap())
	})
}

// ask does what asks the brokers for something, again while a cluster elects leaders.
func (r *killing) ask(ctx context.Context, do func(ctx context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, stepWithin)
	defer cancel()
	for {
		err := do(ctx)
		if err == nil || !r.cluster.elects() || !kerr.IsRetriable(err) || !sleep(ctx, retryBackoff) {
			return err
		}
	}
}

// rounds kills a broker and starts it, again and again.
func (r *killing) rounds(ctx context.Context) error {
	longest := cmp.Or(r.Load, LoadMax)
	for number := 1; number <= r.Rounds; number++ {
		if !sleep(ctx, loadMin+rand.N(max(1, longest-loadMin))) {
			return ctx.Err()
		}
		if err := r.cluster.ended(); err != nil {
			return fmt.Errorf("round %d: %w", number, err)
		}
		round := Round{Number: number}
		err := r.harm(ctx, &round)
		if err == nil {
			err = r.ask(ctx, func(ctx context.Context) error {
				return list(ctx, r.Producers+2, r.topic, &r.recorder, r.admin)
			})
		}
		if err != nil {
			return fmt.Errorf("round %d: %w", number, err)
		}
		round.Acknowledged, _ = r.recorder.counts()
		r.result.Rounds = append(r.result.Rounds, round)
		if r.Progress != nil {
			r.Progress(round)
		}
	}
	return nil
}

// sleep waits, unless ctx ends.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}
