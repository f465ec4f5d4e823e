package connectkill

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/jepsen/live"
	"odradek/jepsen/process"
	"odradek/jepsen/testserver"
	"odradek/netio/wait"
)

const (
	brokerCount = 3
	// stepTimeout limits a recovery, which can include a transaction timeout and a restart backoff.
	stepTimeout  = 2 * time.Minute
	pollInterval = 200 * time.Millisecond
)

// Test configures a run.
type Test struct {
	// Binary is the odradek executable, which runs the brokers and the workers. Workers must be at
	// least 2.
	Binary  string
	Workers int
	// Dir is an empty directory for the brokers' data and for logs.
	Dir string
	// Rate is pgbench's transactions per second, and Scale its scale factor.
	Rate, Scale int
	// Faults names the faults that follow the snapshot. They are injected in turn until Duration has
	// passed and each has run at least once. Interval is the mean time from a recovery to the next
	// fault.
	Faults             []string
	Duration, Interval time.Duration
	// Progress, if not nil, is called before each fault.
	Progress func(round int, fault string)
}

// Result holds the counts of a run.
type Result struct {
	// Rows counts the rows compared at the end, Changes the streamed changes, and Snapshots the
	// snapshots started.
	Rows, Changes, Snapshots                int
	WorkerKills, BrokerKills, DatabaseKills int
	// Recoveries has each round's time from its fault until the target had caught up.
	Recoveries map[string][]time.Duration
}

type run struct {
	Test
	ctx  context.Context
	fail context.CancelCauseFunc

	brokers        []*live.Process
	bootstrap      []string
	workers        []*worker
	source, target *testserver.PostgresServer
	pgbench        *process.Process // nil while stopped
	client         *kgo.Client
	events         *events
	round, probe   int
	// recovered is when the target first caught up in this round.
	recovered time.Time
	result    Result
}

// Run returns an error if a row differs, a change is repeated, or a process exits by itself.
func (t Test) Run(ctx context.Context) (_ Result, err error) {
	unknown := func(name string) bool { return !slices.Contains(Faults(), name) }
	if len(t.Faults) == 0 || slices.ContainsFunc(t.Faults, unknown) {
		return Result{}, fmt.Errorf("faults are %q, expected some of %q", t.Faults, Faults())
	}
	r := &run{Test: t, events: newEvents(), result: Result{Recoveries: map[string][]time.Duration{}}}
	r.ctx, r.fail = context.WithCancelCause(ctx)
	var consumer sync.WaitGroup
	if err = inOrder(r.startDatabases, r.startBrokers, r.createTopics); err == nil {
		consumer.Go(r.consume)
		err = inOrder(r.startWorkers, r.startLoad, r.createConnectors, r.interruptSnapshots,
			r.injectFaults, r.verify)
	}
	err = cmp.Or(context.Cause(r.ctx), err)
	r.fail(nil)
	consumer.Wait()
	r.result.Changes, r.result.Snapshots = len(r.events.streamed), int(r.events.snapshots.Load())
	return r.result, errors.Join(err, r.close())
}

// inOrder runs steps until one fails.
func inOrder(steps ...func() error) error {
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

func (r *run) startBrokers() (err error) {
	r.brokers, err = live.StartCluster(r.ctx, r.Binary, r.Dir, brokerCount, []string{
		"--offsets.topic.num.partitions", "3", "--transaction.state.log.num.partitions", "3"})
	if err != nil {
		return err
	}
	for _, p := range r.brokers {
		r.bootstrap = append(r.bootstrap, p.Self.Clients)
	}
	r.client, err = newClient(r.bootstrap)
	return err
}

// interruptSnapshots injects each of snapshotFaults as soon as the source connector has committed
// the first rows of a new snapshot of the tables.
func (r *run) interruptSnapshots() error {
	for _, f := range snapshotFaults() {
		select {
		case <-r.events.snapshotStarted:
		case <-r.events.snapshotEnded:
		case <-r.ctx.Done():
			return r.ctx.Err()
		case <-time.After(stepTimeout):
			return errors.Join(fmt.Errorf("no snapshot started within %v", stepTimeout), r.statuses())
		}
		if err := r.inject(f); err != nil {
			return err
		}
	}
	if err := r.catchUp(); err != nil {
		return fmt.Errorf("after the snapshot: %w", err)
	}
	if r.events.snapshots.Load() < 2 {
		return errors.New("the snapshot ended before a fault could interrupt it; raise the scale")
	}
	return nil
}

func (r *run) injectFaults() error {
	for n, began := 0, time.Now(); n < len(r.Faults) || time.Since(began) < r.Duration; n++ {
		f := faults()[slices.Index(Faults(), r.Faults[n%len(r.Faults)])]
		injected := time.Now()
		if err := r.inject(f); err != nil {
			return err
		}
		if err := r.catchUp(); err != nil {
			return fmt.Errorf("after round %d (%s): %w", r.round, f.name, err)
		}
		r.result.Recoveries[f.name] = append(r.result.Recoveries[f.name], r.recovered.Sub(injected))
		wait.Sleep(r.ctx, rand.N(2*r.Interval+1))
	}
	return nil
}

func (r *run) inject(f fault) error {
	r.round, r.recovered = r.round+1, time.Time{}
	if r.Progress != nil {
		r.Progress(r.round, f.name)
	}
	if err := cmp.Or(r.exitError(), f.inject(r)); err != nil {
		return fmt.Errorf("round %d (%s): %w", r.round, f.name, err)
	}
	return nil
}

func (r *run) verify() error {
	r.stopLoad()
	read := func() error { return r.await(r.readToEnd) }
	compare := func() error { return r.await(r.compare) }
	return inOrder(r.catchUp, read, compare, r.replayHistory, r.catchUp, compare)
}

// exitError reports the processes that have exited by themselves.
func (r *run) exitError() (err error) {
	for _, p := range r.brokers {
		err = errors.Join(err, p.Ended())
	}
	for _, w := range r.workers {
		if w.process != nil {
			err = errors.Join(err, w.process.Err())
		}
	}
	if r.pgbench != nil {
		err = errors.Join(err, r.pgbench.Err())
	}
	return err
}

func (r *run) close() (err error) {
	r.stopLoad()
	for _, w := range r.workers {
		w.kill()
	}
	if r.client != nil {
		r.client.Close()
	}
	for _, p := range r.brokers {
		err = errors.Join(err, p.Close())
	}
	for _, server := range []*testserver.PostgresServer{r.source, r.target} {
		if server != nil {
			err = errors.Join(err, server.Close())
		}
	}
	return err
}

// await repeats a check until it passes, for at most stepTimeout.
func (r *run) await(check func() error) error {
	for began := time.Now(); r.ctx.Err() == nil; wait.Sleep(r.ctx, pollInterval) {
		err := check()
		if exited := r.exitError(); err == nil || exited != nil {
			return exited
		}
		if time.Since(began) > stepTimeout {
			return errors.Join(fmt.Errorf("after %v: %w", stepTimeout, err), r.statuses())
		}
	}
	return r.ctx.Err()
}
