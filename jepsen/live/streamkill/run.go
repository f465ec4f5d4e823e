package streamkill

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/jepsen/live"
	"odradek/netio/wait"
)

const (
	// stepTimeout limits a recovery, which normally takes a session timeout at most.
	stepTimeout  = time.Minute
	pollInterval = 20 * time.Millisecond
)

// Test configures a run.
type Test struct {
	// Binary is the odradek executable, Nodes the number of brokers to start, and Settings holds
	// additional arguments for odradek serve.
	Binary   string
	Nodes    int
	Settings []string
	// Bootstrap, if not empty, lists the brokers of an existing, empty cluster. The test then starts
	// no brokers of its own, and kills none.
	Bootstrap []string
	// Instance is the command that runs an application instance. The test appends one argument, which
	// the command must pass to RunInstance. Instances is the number of instances, at least 2.
	Instance       []string
	Instances      int
	SessionTimeout time.Duration
	// Dir is an empty directory for data and logs.
	Dir string
	// Rate is the number of orders per second.
	Rate int
	// Faults names the faults to inject. They are injected in turn until Duration has passed and each
	// has run at least once. Interval is the mean time from a recovery to the next fault.
	Faults             []string
	Duration, Interval time.Duration
	// Progress, if not nil, is called before each fault.
	Progress func(round int, fault string)
}

// Result holds the counts of a run.
type Result struct {
	Orders, Results            int
	InstanceKills, BrokerKills int
	// Delays maps a fault's name to one value per round with that fault: the longest time from an
	// input to its committed result.
	Delays map[string][]time.Duration
}

type run struct {
	Test
	ctx  context.Context
	fail context.CancelCauseFunc

	brokers   []*live.Process
	instances []*instance
	client    *kgo.Client
	model     *model
	positions [partitions]atomic.Int64 // next offset to read in each partition of the results topic
	result    Result
}

// Run returns an error if a result is wrong or missing, or if a process exits by itself.
func (t Test) Run(ctx context.Context) (_ Result, err error) {
	unknown := func(name string) bool { return !slices.Contains(Faults(), name) }
	if len(t.Faults) == 0 || slices.ContainsFunc(t.Faults, unknown) {
		return Result{}, fmt.Errorf("faults are %q, expected some of %q", t.Faults, Faults())
	}
	r := &run{Test: t, model: newModel(), result: Result{Delays: map[string][]time.Duration{}}}
	r.ctx, r.fail = context.WithCancelCause(ctx)
	var consumer sync.WaitGroup
	if err = r.setUp(); err == nil {
		consumer.Go(func() { r.consume(r.ctx) })
		err = r.underLoad()
	}
	if err == nil {
		err = r.drain()
	}
	err = cmp.Or(context.Cause(r.ctx), err)
	r.fail(nil)
	consumer.Wait()
	r.result.Results = r.model.checked
	return r.result, errors.Join(err, r.close())
}

func (r *run) setUp() (err error) {
	if len(r.Bootstrap) == 0 {
		settings := append([]string{"--offsets.topic.num.partitions", "3",
			"--transaction.state.log.num.partitions", "3"}, r.Settings...)
		if r.brokers, err = live.StartCluster(r.ctx, r.Binary, r.Dir, r.Nodes, settings); err != nil {
			return err
		}
		for _, p := range r.brokers {
			r.Bootstrap = append(r.Bootstrap, p.Self.Clients)
		}
	}
	if r.client, err = newClient(r.Bootstrap); err != nil {
		return err
	}
	if err := r.createTopics(r.ctx); err != nil {
		return err
	}
	for n := range r.Instances {
		i := &instance{run: r, stateDir: filepath.Join(r.Dir, fmt.Sprint("instance-", n+1))}
		r.instances = append(r.instances, i)
		if err := i.start(); err != nil {
			return err
		}
	}
	return nil
}

// underLoad injects faults while orders are produced.
func (r *run) underLoad() error {
	var producer sync.WaitGroup
	defer producer.Wait()
	ctx, cancel := context.WithCancel(r.ctx)
	defer cancel()
	producer.Go(func() { r.result.Orders = r.produce(ctx) })
	if err := r.catchUp(); err != nil {
		return fmt.Errorf("before any fault: %w", err)
	}
	r.model.takeDelay()
	for n, began := 0, time.Now(); n < len(r.Faults) || time.Since(began) < r.Duration; n++ {
		f := faults()[slices.Index(Faults(), r.Faults[n%len(r.Faults)])]
		if r.Progress != nil {
			r.Progress(n+1, f.name)
		}
		err := f.inject(r, r.instances[rand.N(len(r.instances))])
		if err == nil {
			err = r.catchUp()
		}
		if err != nil {
			return fmt.Errorf("round %d (%s): %w", n+1, f.name, err)
		}
		wait.Sleep(ctx, rand.N(2*r.Interval+1))
		r.result.Delays[f.name] = append(r.result.Delays[f.name], r.model.takeDelay())
	}
	return nil
}

// catchUp waits until enough new orders have been sent to reach every task, and then until all
// orders sent so far have their results.
func (r *run) catchUp() error {
	wait.Sleep(r.ctx, 2*pollInterval+10*partitions*time.Second/time.Duration(r.Rate))
	cutoff := time.Now()
	return await(r.ctx, func() error { return r.model.complete(cutoff) })
}

// drain waits for the last results, stops the application and checks that no more follow.
func (r *run) drain() error {
	if err := r.catchUp(); err != nil {
		return err
	}
	for _, i := range r.instances {
		if err := i.stop(); err != nil {
			return err
		}
	}
	return await(r.ctx, r.readToEnd)
}

func (r *run) close() (err error) {
	for _, i := range r.instances {
		i.kill()
	}
	if r.client != nil {
		r.client.Close()
	}
	for _, p := range r.brokers {
		err = errors.Join(err, p.Ended(), p.Close())
	}
	return err
}

// await repeats a check until it passes, for at most stepTimeout.
func await(ctx context.Context, check func() error) error {
	if !wait.Sleep(ctx, pollInterval) {
		return ctx.Err()
	}
	err := wait.For(ctx, pollInterval, stepTimeout, check)
	return cmp.Or(ctx.Err(), err)
}
