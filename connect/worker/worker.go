package worker

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"

	"odradek/client/connectapi"
	"odradek/client/gateway/franz"
	"odradek/connect"
	"odradek/connect/internal/control"
	"odradek/connect/internal/herder"
	"odradek/connect/internal/javaconfig"
	"odradek/connect/internal/task"
)

// Worker is a member of a group that shares connectors and their tasks.
type Worker struct {
	config     Config
	resolver   *secretResolver
	operations control.Operations

	// deployment is Task.Deployment. It is set before tasks or operations run, and after a restore.
	deployment  atomic.Value
	notices     sync.Map // the last notice about ignored settings, by connector
	movedTopics sync.Map // Claim.Topics by connector, until a task has inherited them

	started atomic.Bool
	member  atomic.Bool
	stopped chan struct{}
	// Each channel holds one set of cluster connections while no operation is using it. Offset
	// operations can be slow, so they have their own set.
	general, forOffsets chan *cluster
}

// New validates the config. It does not connect.
func New(config Config) (*Worker, error) {
	w, err := newOffline(config)
	if err != nil {
		return nil, err
	}
	w.config.setDefaults()
	if err := w.config.check(); err != nil {
		return nil, err
	}
	return w, nil
}

// newOffline returns a worker that can validate connectors, even if config is incomplete.
func newOffline(config Config) (*Worker, error) {
	resolver, err := newSecretResolver(config.SecretDirs, config.SecretVariables)
	if err != nil {
		return nil, err
	}
	config.properties, err = javaconfig.ParseWorker(config.Properties)
	if err = errors.Join(err, resolver.declare(config.Properties)); err != nil {
		return nil, err
	}
	w := &Worker{config: config, resolver: resolver, stopped: make(chan struct{}),
		general: make(chan *cluster, 1), forOffsets: make(chan *cluster, 1)}
	w.operations = operations{w, w.general}
	return w, nil
}

// Run runs tasks until ctx ends, then commits, leaves the group and returns nil. It waits for
// unreachable brokers, and fails only if a retry would not help. It can be called once.
func (w *Worker) Run(ctx context.Context) error {
	if w.started.Swap(true) {
		return errors.New("the worker has already run; create another")
	}
	defer close(w.stopped)
	w.observe(herder.Snapshot{})
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	c, err := openCluster(ctx, &w.config)
	if err != nil {
		return unlessStopped(ctx, err)
	}
	if err := w.identify(ctx, c); err != nil {
		c.close()
		return unlessStopped(ctx, err)
	}
	release := func(idle chan *cluster) {
		cancel()
		(<-idle).close()
	}
	w.general <- c
	defer release(w.general)
	if c, err = newCluster(ctx, &w.config); err != nil {
		return err
	}
	w.forOffsets <- c
	defer release(w.forOffsets)
	defer w.observe(herder.Snapshot{})
	for {
		err := w.runHerder(ctx, herder.Config{Observe: w.observe},
			func(t *herder.Task) map[string]string { return t.Config })
		if !errors.Is(err, herder.ErrRestored) {
			return err
		}
		if err := w.reload(ctx); err != nil {
			return unlessStopped(ctx, err)
		}
	}
}

func (w *Worker) observe(s herder.Snapshot) {
	w.member.Store(s.Member)
	w.config.Metrics.observe("", s)
}

// reload repeats the steps of the startup that depend on the internal topics.
func (w *Worker) reload(ctx context.Context) error {
	c, err := openCluster(ctx, &w.config)
	if err != nil {
		return err
	}
	defer c.close()
	return w.identify(ctx, c)
}

// runHerder fills in config, and runs a herder and its tasks.
func (w *Worker) runHerder(
	ctx context.Context, config herder.Config, settings func(*herder.Task) map[string]string,
) error {
	g, err := franz.New(ctx, w.config.Logger, w.config.ClientOptions...)
	if err != nil {
		return err
	}
	defer g.Close()
	var tasks sync.WaitGroup
	config.Layout, config.WorkerID = w.config.layout(), w.config.ID
	config.SessionTimeout, config.Logger = w.config.SessionTimeout, w.config.Logger
	config.Spawn = func(t *herder.Task) func() {
		// Detach the task from ctx. Only the herder may stop a task, so that it can distinguish a stop
		// from a failure.
		ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
		tasks.Go(func() {
			defer cancel()
			t.Exit(w.runTask(ctx, t, settings(t)))
		})
		return cancel
	}
	h := herder.New(g, config)
	defer h.Close()
	defer tasks.Wait()
	return h.Run()
}

// runTask runs a task. It resolves the settings at every start, to pick up rotated secrets.
func (w *Worker) runTask(ctx context.Context, t *herder.Task, settings map[string]string) error {
	p, err := w.parse(settings)
	if err != nil {
		return err
	}
	if t.Index == 0 {
		w.logIgnored(p)
	}
	if err := w.checkBootstrapOverrides(ctx, p); err != nil {
		return unlessStopped(ctx, err)
	}
	if err := w.claimForTask(ctx, t, p); err != nil {
		return unlessStopped(ctx, err)
	}
	w.inheritTopics(t)
	p.Spec = w.guardFirstStart(*p.Spec)
	shared := w.newTask(p, t.Index, t.Count)
	if w.config.Metrics != nil {
		shared.OnRetry = t.CountRetry
		shared.OnCaughtUp = t.ReportCaughtUp
	}
	return p.call(func() error {
		return runTask(ctx, task.Config{
			Spec: p.Spec, Task: shared, Owner: t,
			OffsetTopic: w.config.OffsetTopic, TransactionalID: t.TransactionalID,
			InstanceID: t.TransactionalID, SessionTimeout: w.config.SessionTimeout,
			Run: w.config.runSelector(p.Name), Redact: p.scrubber.Text,
		})
	})
}

// logIgnored names the settings without effect, unless they are the same as at the last start.
func (w *Worker) logIgnored(p parsed) {
	notice := connectapi.IgnoredNotice(p.Ignored)
	if notice == "" {
		w.notices.Delete(p.Name)
	} else if last, _ := w.notices.Swap(p.Name, notice); last != notice {
		w.config.Logger.Info(notice, "connector", p.Name)
	}
}

func (w *Worker) newTask(p parsed, index, count int) connect.Task {
	deployment, _ := w.deployment.Load().(string)
	return connect.Task{Connector: p.Name, Index: index, Count: count, Config: p.Config,
		Logger: p.scrubber.Logger(w.config.Logger.With("connector", p.Name, "task", index)),
		Access: w.config.Access, ClientOptions: w.config.ClientOptions,
		IsInternalTopic: w.config.isInternal, Deployment: deployment}
}

func unlessStopped(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return nil
	}
	return err
}
