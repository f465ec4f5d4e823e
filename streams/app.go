package streams

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/gateway"
	"odradek/client/gateway/franz"
	"odradek/streams/internal/changelog"
	"odradek/streams/internal/engine"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/task"
)

// inventoryFile lists the stores in a thread's directory.
const inventoryFile = "inventory.json"

// App is one instance of an application. Its methods are safe for concurrent use.
type App struct {
	graph    *graph.Graph
	config   Config
	threads  []thread
	monitor  *monitor
	started  atomic.Bool
	samples  sync.Map // from *graph.Store to *keySample
	surveyor surveyor
	strays   *strayReader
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
	a := &App{graph: g, config: config, threads: make([]thread, config.Threads),
		monitor: newMonitor(config), strays: newStrayReader()}
	for i := range a.threads {
		a.threads[i].view = &engine.View{}
	}
	return a, nil
}

// Run processes records until ctx is done. It then commits, leaves the group, saves the stores and
// returns nil. It can be called once.
//
// Run waits for missing source topics and for brokers that are not up yet, also behind a proxy, and
// logs why. It creates the missing internal, output and dead-letter topics; the latter two get as
// many partitions as the largest source topic.
//
// A missing topic that the topology both writes and reads as a table or global table is created
// compacted, so it rejects null keys. If it is also read as a stream, its records are not compacted
// for 7 days. Run checks the configs of the internal topics every 30 seconds, and never alters
// them.
//
// Run returns an error only if a retry cannot help: for example rejected credentials, an untrusted
// certificate, another security protocol, missing permissions, inputs that are not co-partitioned,
// an internal topic whose configs would lose data, a deleted changelog, or a change or restore that
// conflicts with the application's stored state ([ErrIncompatible]). After a [*RecordError], the
// records before the failed one have been committed, unless the failure occurred in a coalesced
// update.
func (a *App) Run(ctx context.Context) error {
	if a.started.Swap(true) {
		return errors.New("the App has already been run; create another with NewApp")
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	logger := a.config.Logger.With("application", a.graph.Application)
	defer a.monitor.start(ctx, logger, a.config.OnStateChange)()
	defer a.surveyor.start(func() (*franz.Gateway, error) { return a.connect(ctx, logger) })()
	defer a.strays.start(ctx, a, logger)()
	var dirs []*stateDir
	for range a.threads {
		dir, err := lockStateDir(a.config.StateDir, a.graph.Application)
		if err != nil {
			return a.explainDisk(fmt.Errorf("lock a state directory: %w", err))
		}
		defer dir.Unlock()
		dirs = append(dirs, dir)
	}
	errs := make([]error, len(dirs))
	var running sync.WaitGroup
	for i, dir := range dirs {
		running.Go(func() {
			defer cancel()
			errs[i] = a.runThread(ctx, i, dir, dirs[0].InstanceID)
		})
	}
	running.Wait()
	return a.explain(cmp.Or(errs...))
}

// explain converts an engine's error to its exported form, and adds a remedy where one is known.
func (a *App) explain(err error) error {
	if failure, ok := errors.AsType[*task.Failure](err); ok {
		policy := a.config.OnError
		if policy.Skip || policy.DeadLetterTopic != "" || !failure.Skippable() {
			return (*RecordError)(failure)
		}
		return fmt.Errorf("%w; fix the cause, or set Config.OnError to skip such records",
			(*RecordError)(failure))
	}
	if errors.Is(err, changelog.ErrDisk) {
		return a.explainDisk(err)
	}
	return err
}

// explainDisk adds the remedy for an error of the state directory, if its cause determines one.
func (a *App) explainDisk(err error) error {
	switch dir := a.config.StateDir; {
	case errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EDQUOT):
		return fmt.Errorf("%w; check the free space in %s", err, dir)
	case errors.Is(err, fs.ErrPermission), errors.Is(err, syscall.EROFS),
		errors.Is(err, syscall.ENOTDIR):
		return fmt.Errorf("%w; set Config.StateDir to a writable directory", err)
	case errors.Is(err, syscall.EMFILE):
		return fmt.Errorf("%w; raise the limit on open files (ulimit -n)", err)
	case errors.Is(err, syscall.EIO):
		return fmt.Errorf("%w; check the disk, or delete %s to restore from the changelogs",
			err, filepath.Join(dir, a.graph.Application))
	}
	return err
}

func (a *App) connect(ctx context.Context, logger *slog.Logger) (*franz.Gateway, error) {
	options := []kgo.Opt{kgo.SeedBrokers(a.config.Bootstrap...), kgo.ClientID(a.graph.Application)}
	return franz.New(ctx, logger, append(options, a.config.ClientOptions...)...)
}

func (a *App) runThread(ctx context.Context, index int, dir *stateDir, process string) error {
	c, t := &a.config, &a.threads[index]
	logger := c.Logger.With("application", a.graph.Application, "instance", dir.InstanceID)
	cluster, err := a.connect(ctx, logger)
	if err != nil {
		return err
	}
	defer cluster.Close()
	probe, err := cluster.NewProbe()
	if err != nil {
		return err
	}
	defer probe.Close()
	var inventory []engine.LocalStore
	if !dir.load(inventoryFile, &inventory) {
		inventory = nil
	}
	e, err := engine.New(engine.Config{
		Graph: a.graph, Context: ctx, Gateway: cluster, Logger: logger, Lock: &t.lock,
		InstanceID: dir.InstanceID, Process: process, Address: c.Address,
		Backend: c.Backend, Dir: dir.Path, Inventory: inventory,
		SaveInventory: func(stores []engine.LocalStore) {
			if err := dir.save(inventoryFile, stores); err != nil {
				logger.Warn("cannot write to the state directory", "error", a.explainDisk(err))
			}
		},
		Published: func(v *engine.View) { a.monitor.published(index, v) },
		Policy:    task.Policy(c.OnError), AtLeastOnce: c.AtLeastOnce,
		ArrivalOrder: c.ArrivalOrder,
		Standbys:     c.Standbys, ReplicationFactor: int16(c.ReplicationFactor),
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
	var probing sync.WaitGroup
	defer probing.Wait()
	probeCtx, cancel := context.WithCancel(ctx)
	defer cancel()
	probing.Go(func() { a.probe(probeCtx, index, probe) })
	for err == nil {
		err = e.Step()
	}
	a.monitor.beginStop()
	if errors.Is(err, gateway.ErrStopped) {
		return e.Close()
	}
	return errors.Join(err, e.Close())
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
