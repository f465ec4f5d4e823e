package simtest

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"odradek/sim/apprun"
	"odradek/sim/apprun/bridge"
	"odradek/sim/simtest/internal/control"
)

// Cluster is the simulated cluster of one seed. It stops when the test function returns, and the
// instances that are still running then crash.
//
// Its methods are safe for concurrent use. Except for those that dial, a method that fails also
// fails the run, even if the test ignores the error.
type Cluster struct {
	seed   uint64
	ctx    context.Context
	addrs  []string
	client *bridge.Process
	// run and apps are nil once the run has ended. The test's goroutines may never exit, and must not
	// keep the world's memory.
	run atomic.Pointer[apprun.Run]

	ended atomic.Bool
	// expectsFaults is set by Start and StartFaults.
	expectsFaults atomic.Bool
	// checks counts the calls of Check that are in progress.
	checks atomic.Int32

	mu  sync.Mutex
	err error
	// apps has the instances of each call of Start.
	apps [][]*apprun.Instance
}

func newCluster(ctx context.Context, seed uint64, run *apprun.Run) *Cluster {
	c := &Cluster{seed: seed, client: run.Client}
	c.ctx = control.With(ctx, c.control)
	c.run.Store(run)
	run.Cluster.Do(func() {
		for _, n := range run.Cluster.Nodes {
			c.addrs = append(c.addrs, string(n.Address()))
		}
	})
	return c
}

// Seed returns the seed of this run.
func (c *Cluster) Seed() uint64 { return c.seed }

// Context returns a context that is cancelled when the run ends. Use it instead of t.Context, which
// is from outside the bubble.
func (c *Cluster) Context() context.Context { return c.ctx }

// Addrs returns the brokers' addresses. Only the dialers of this package can reach them.
func (c *Cluster) Addrs() []string { return slices.Clone(c.addrs) }

// DialContext connects the test's own clients to a broker. They run on the machine "client", which
// has network faults but never crashes. An application uses [Instance.DialContext] instead.
func (c *Cluster) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	return dial(ctx, c.client, network, address)
}

// Dial is like [Cluster.DialContext] without a context.
func (c *Cluster) Dial(network, address string) (net.Conn, error) {
	return c.DialContext(context.Background(), network, address)
}

// CreateTopic creates a topic with the default replication factor, and waits for its leaders. Each
// config is NAME=VALUE.
func (c *Cluster) CreateTopic(name string, partitions int, configs ...string) error {
	return c.control(func(run *apprun.Run) error {
		return run.Cluster.CreateTopic(c.ctx, name, partitions, configs...)
	})
}

// Start starts 1 to 32 instances of an application, named NAME-1, NAME-2 and so on, and does not
// wait for them. The run fails if none of them ever sends a request.
//
// It starts no faults: call [Cluster.StartFaults] or [Cluster.Inject], or set Faults to "none".
func (c *Cluster) Start(name string, instances int, app App) error {
	c.expectsFaults.Store(true)
	return c.control(func(run *apprun.Run) error {
		if app == nil {
			return errors.New("the application of Cluster.Start is nil")
		}
		started, err := run.StartApp(c.supervised(name, instances, app))
		if err != nil {
			return err
		}
		c.mu.Lock()
		defer c.mu.Unlock()
		c.apps = append(c.apps, started)
		return nil
	})
}

// Inject causes a fault, such as "kill broker-1 for 5s" or "kill app before commit for 1s":
//
//	KIND TARGET [before|after POINT] [in DURATION] [hold DURATION] [for DURATION]
//	error TARGET before|after POINT with CODE [in DURATION] [for DURATION]
//
// It does not wait for the fault's time or request, but the run fails if that never comes. Without
// "for", the fault lasts until [Cluster.Heal], but an error hits only one request.
// `odradek help sim serve` explains each part.
func (c *Cluster) Inject(text string) error {
	return c.control(func(run *apprun.Run) error {
		f, err := apprun.ParseFault(text)
		if err != nil {
			return err
		}
		err = run.Inject(f)
		if err == nil || !strings.HasPrefix(f.Target, checkedApp+"-") {
			return err
		}
		run.Cluster.Do(func() {
			if run.Apps.Instance(checkedApp+"-1") == nil {
				err = fmt.Errorf("%w; for an instance that Cluster.Check starts, put the fault in "+
					"Config.Script", err)
			}
		})
		return err
	})
}

// StartFaults begins the faults of [Config].Faults or Script. They continue until [Cluster.Heal].
func (c *Cluster) StartFaults() {
	c.expectsFaults.Store(true)
	_ = c.control((*apprun.Run).StartFaults) // an error fails the run
}

// Heal ends all faults. It does not wait for the brokers and the instances to recover.
func (c *Cluster) Heal() {
	_ = c.control((*apprun.Run).Heal) // an error fails the run
}

// Annotate adds a note to the timeline, on the lane of the machine "client".
func (c *Cluster) Annotate(format string, args ...any) {
	c.client.Annotate(fmt.Sprintf(format, args...))
}

// control calls fn unless the run has ended. An error makes the run inconclusive.
func (c *Cluster) control(fn func(*apprun.Run) error) error {
	run := c.run.Load()
	if run == nil {
		return bridge.ErrClosed
	}
	return c.remember(apprun.MarkInconclusive(fn(run)))
}
