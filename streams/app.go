package streams

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/internal/gateway/franz"
	"odradek/streams/internal/engine"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/statedir"
	"odradek/streams/internal/task"
)

// inventoryFile lists the stores in a thread's directory.
const inventoryFile = "inventory.json"

// App is one instance of an application. Its methods are safe for concurrent use.
type App struct {
	graph            *graph.Graph
	config           Config
	threads          []thread
	started, stopped atomic.Bool
}

// thread is one member of the group.
type thread struct {
	lock sync.RWMutex // guards view, its contents and the committed state of the stores
	view *engine.View
}

// Run runs an instance of the topology. It is [NewApp] followed by [App.Run].
func Run(ctx context.Context, t *Topology, config Config) error {
	app, err := NewApp(t, config)
	if err != nil {
		return err
	}
	return app.Run(ctx)
}

// NewApp validates the topology and the configuration, and returns an instance. It uses neither the
// network nor the disk.
func NewApp(t *Topology, config Config) (*App, error) {
	g, err := cmp.Or(t, &Topology{}).build()
	if err != nil {
		return nil, err
	}
	if err := g.CheckDeadLetterTopic(config.OnError.DeadLetterTopic); err != nil {
		return nil, err
	}
	if config, err = config.resolve(); err != nil {
		return nil, err
	}
	a := &App{graph: g, config: config, threads: make([]thread, config.Threads)}
	for i := range a.threads {
		a.threads[i].view = &engine.View{}
	}
	return a, nil
}

// Run processes records until ctx is done. It then commits, leaves the group, saves the stores and
// returns nil. It can be called once.
//
// Run waits for unreachable brokers and missing source topics, and logs why. It creates the missing
// internal, output and dead-letter topics; the latter two get as many partitions as the largest
// source topic. A new application reads its input from the beginning.
//
// Run returns an error only if a retry cannot help: for example mismatched partition counts, a
// deleted changelog, missing permissions, or running instances whose source topics or stores differ
// from this one's. After a [*RecordError], the records before the failed one have been committed,
// unless the failure occurred in a coalesced update.
func (a *App) Run(ctx context.Context) error {
	if a.started.Swap(true) {
		return errors.New("the App has already been run; create another with NewApp")
	}
	defer a.stopped.Store(true)
	var dirs []*statedir.Dir
	for range a.threads {
		dir, err := statedir.Lock(a.config.StateDir, a.graph.Application)
		if err != nil {
			return fmt.Errorf("lock a state directory: %w; set Config.StateDir to a writable one", err)
		}
		defer dir.Unlock()
		dirs = append(dirs, dir)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	errs := make([]error, len(dirs))
	var running sync.WaitGroup
	for i, dir := range dirs {
		running.Go(func() {
			defer cancel()
			errs[i] = a.runThread(ctx, &a.threads[i], dir, dirs[0].InstanceID)
		})
	}
	running.Wait()
	err := cmp.Or(errs...)
	if failure, ok := errors.AsType[*task.Failure](err); ok {
		return fmt.Errorf("%w; fix the cause, or set Config.OnError to skip such records",
			(*RecordError)(failure))
	}
	return err
}

func (a *App) runThread(ctx context.Context, t *thread, dir *statedir.Dir, process string) error {
	c := &a.config
	logger := c.Logger.With("application", a.graph.Application, "instance", dir.InstanceID)
	options := []kgo.Opt{kgo.SeedBrokers(c.Bootstrap...), kgo.ClientID(a.graph.Application)}
	cluster, err := franz.New(ctx, logger, append(options, c.ClientOptions...)...)
	if err != nil {
		return err
	}
	defer cluster.Close()
	var inventory []engine.LocalStore
	if !dir.Load(inventoryFile, &inventory) {
		inventory = nil
	}
	e, err := engine.New(engine.Config{
		Graph: a.graph, Context: ctx, Gateway: cluster, Logger: logger, Lock: &t.lock,
		InstanceID: dir.InstanceID, Process: process, Address: c.Address,
		Backend: c.Backend, Dir: dir.Path, Inventory: inventory,
		SaveInventory: func(stores []engine.LocalStore) {
			if err := dir.Save(inventoryFile, stores); err != nil {
				logger.Warn("cannot write to the state directory; check its free space", "error", err)
			}
		},
		Policy: task.Policy(c.OnError), AtLeastOnce: c.AtLeastOnce,
		Standbys: c.Standbys, ReplicationFactor: int16(c.ReplicationFactor),
		CommitInterval: c.CommitInterval,
		SessionTimeout: c.SessionTimeout, ProcessingTimeout: c.ProcessingTimeout,
	})
	if err != nil {
		return err
	}
	t.lock.Lock()
	t.view = e.View()
	t.lock.Unlock()
	logger.Info("starting", "bootstrap", c.Bootstrap, "dir", dir.Path)
	defer logger.Info("stopped")
	return e.Run()
}

// views is an iterator over the threads' views. It holds a thread's read lock while it yields that
// thread's view.
func (a *App) views(yield func(*engine.View) bool) {
	for i := range a.threads {
		if !a.threads[i].read(yield) {
			return
		}
	}
}

func (t *thread) read(visit func(*engine.View) bool) bool {
	t.lock.RLock()
	defer t.lock.RUnlock()
	return visit(t.view)
}
