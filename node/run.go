package node

import (
	"cmp"
	"context"
	"errors"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"odradek/broker"
	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/metadata/config"
	"odradek/diskio"
	"odradek/netio"
	"odradek/netio/certs"
	"odradek/netio/kerberos"
	"odradek/netio/objectstore"
	"odradek/node/internal/metrics"
	"odradek/node/logdir"
	"odradek/node/logging"
	"odradek/node/memlimit"
	"odradek/node/nodelogin"
	"odradek/node/nodeopts"
	"odradek/node/version"
)

// runner assembles a node and owns its resources.
type runner struct {
	config  Config
	options nodeopts.Options
	// ready is closed when the node serves clients, after addrs is set.
	ready chan struct{}
	addrs []string
	// abandoned is closed when Close stops waiting for the shutdown.
	abandoned <-chan struct{}
	// stage describes what an interrupted startup was waiting for. Read it after run returns.
	stage string

	static       *config.Static
	node         config.Node
	log          *logging.Handler
	started      time.Time
	host         host
	limits       descriptorLimits
	memory       memlimit.Limit
	metrics      *metrics.Server
	certificates *certs.Store
	directories  *dirSet
	objects      *objectstore.Store // nil without tiered storage
	logins       *nodelogin.Logins
	broker       broker.Config
	// lackedDescriptors is when an open last failed for lack of file descriptors, or nil.
	lackedDescriptors atomic.Pointer[time.Time]
	tooFewFiles       sync.Once
}

// run runs the node until ctx is done or the node fails, and releases everything.
func (r *runner) run(ctx context.Context) (err error) {
	if err := r.configure(ctx); err != nil {
		return err
	}
	defer r.log.Flush()
	r.started = time.Now()
	r.events().Info("starting", "version", version.Current(), "node", r.node.NodeID)
	r.logMemoryLimit()
	r.logSmallVolumes()
	if r.options.Configured != nil {
		r.options.Configured(r.node)
	}
	r.limits = r.host.descriptorLimits(r.node.Shards)
	// Open the metrics listener first, so that a wrong port fails startup before any data is touched.
	r.metrics, err = metrics.Listen(r.log, &r.node, r.layers().Telemetry(), r.memory.Bytes)
	if err != nil {
		return err
	}
	defer func() { r.release(err) }()
	var watchers sync.WaitGroup
	defer watchers.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if err := r.open(ctx, &watchers); err != nil {
		return err
	}
	return r.runWithSpace(ctx)
}

// open loads certificates and keys, and locks the directories. The goroutines that it adds to
// watchers run until ctx is done.
func (r *runner) open(ctx context.Context, watchers *sync.WaitGroup) (err error) {
	if r.certificates, err = certs.Open(&r.node, r.layers(), r.log.Notice); err != nil {
		return err
	}
	watchers.Go(func() { r.certificates.Watch(ctx) })
	if r.logins, err = nodelogin.Open(ctx, watchers, r.node.Cluster, r.events()); err != nil {
		return nodeopts.Configf("%w", err)
	}
	if err := r.openStore(); err != nil {
		return err
	}
	r.directories, err = openDirs(ctx, &r.node, func(path string) diskio.Options {
		return diskio.Options{FilesMax: int64(r.limits.files), NoReserve: r.options.NoReserve,
			Notify:        func(space diskio.Space) { r.logDiskSpace(path, space) },
			NoDescriptors: r.noteNoDescriptors}
	})
	if err != nil {
		return err
	}
	if err := r.directories.CheckKafkaTiering(); err != nil {
		return err
	}
	if err := r.checkRehearsal(ctx); err != nil {
		return err
	}
	r.broker = broker.Config{
		Static:       r.static,
		ClusterID:    r.config.ClusterID,
		Lost:         r.options.LostVoters,
		LocalSecret:  r.options.LocalSecret,
		Certificates: r.certificates,
		Journal:      journal.Options{FileBytes: r.options.JournalFileBytes},
		SegmentsOpen: max(r.limits.segments/r.node.Shards, 1),
		MemoryBytes:  r.memory.Bytes,
		Telemetry:    r.metrics.ReceiveTelemetry,
		Ready:        r.onReady,
		Notify:       r.log.Notice,
		SetLogLevel:  r.log.SetLevel,

		OnTooFewFiles:      r.logTooFewFiles,
		OutOfDescriptors:   r.outOfDescriptors,
		MachineMemoryBytes: memlimit.MachineBytes(),
	}
	r.broker.FirstUsers, err = logdir.InitialUsers(r.node.LogDir, broker.ParseFirstUsers)
	if err != nil {
		return err
	}
	if r.broker.SigningKeys, err = watchKeySets(ctx, watchers, &r.node, r.log.Notice); err != nil {
		return err
	}
	r.broker.Kerberos, err = kerberos.StartAcceptor(ctx, watchers, &r.node, r.log.Notice)
	if err != nil {
		return err
	}
	r.metrics.Attach(r.directories.Opened, r.certificates)
	return r.directories.ImportStartOffsets()
}

// release frees the resources of a run that ended with err.
func (r *runner) release(err error) {
	r.metrics.Close() // close first: a metrics scrape uses the directories
	if r.objects != nil {
		r.objects.Close()
	}
	switch {
	case r.directories == nil:
	case err != nil && !r.isReady():
		r.directories.Abandon()
	default:
		r.directories.Close()
	}
}

// runWithSpace calls runShards, and retries while startup fails on a full disk.
func (r *runner) runWithSpace(ctx context.Context) error {
	wait := &spaceWait{Directories: r.directories.Opened, Journals: r.journalsOf,
		Log: r.events()}
	for {
		before := wait.Available()
		err := r.runShards(ctx)
		switch {
		case r.isReady():
			return err
		case wait.Await(ctx, before, err):
		case ctx.Err() != nil && (diskio.IsFull(err) || errors.Is(err, env.ErrNoDescriptors)):
			r.stage = "waiting for disk space: " + err.Error()
			r.milestone("stopped while waiting for disk space")
			return nil
		default:
			return err
		}
	}
}

// runShards boots the broker and returns when all of its threads have ended.
func (r *runner) runShards(ctx context.Context) (err error) {
	shards := metrics.NewShardHealth(r.node.Shards)
	shards.Network, err = netio.Start(netio.Config{
		Shards:          r.node.Shards,
		KeepGOMAXPROCS:  true,
		SharedThreads:   r.directories.Several(),
		ConnectionsMax:  r.limits.connections,
		PooledBytesMax:  r.pooledBytesMax(),
		Rejected:        r.logRejectedConnection,
		TLS:             r.certificates,
		HandshakeFailed: r.log.Notice,
		OpenDisk:        func(s *netio.Shard) (netio.Disk, error) { return r.directories.Disks(s) },
		SpareDescriptors: func() int {
			return r.limits.spare(int(r.directories.Opened[0].Descriptors().Open))
		},
		Boot: func(w *env.World) {
			w.Log = r.events()
			w.Disk.(*shardDisks).Install(w)
			w.Credentials = r.logins.Bind(w.Network.(*netio.Shard).Post)
			if r.objects != nil {
				w.Objects = r.objects.Bind(w.Network.(*netio.Shard).Post)
			}
			if r.options.Boot != nil {
				r.options.Boot(w)
			}
			if s := broker.Boot(w, r.broker); s != nil {
				shards.Register(w.Shards.Self(), s)
			}
		},
	})
	if err != nil {
		return err
	}
	defer shards.Network.Release()
	r.metrics.Observe(shards)
	defer r.metrics.Observe(nil)
	err = r.monitor(ctx, shards)
	if halted, ok := errors.AsType[*netio.Halted](err); ok {
		return r.classify(halted.Reason)
	}
	return err
}

// classify wraps the reason for a halt in ErrConfig if the log directory belongs to another node
// ID.
func (r *runner) classify(reason error) error {
	if !errors.Is(reason, broker.ErrMetaProperties) {
		return reason
	}
	// Ignore a read error: if meta.properties is unreadable, reason already reports that.
	text, _ := logdir.Property(r.node.LogDir, config.NodeID)
	if id, err := strconv.Atoi(text); err == nil && id >= 0 && id != int(r.node.NodeID) {
		return &nodeopts.Error{Kind: ErrConfig, Err: reason}
	}
	return reason
}

// monitor runs the watchdog until the shards have ended, and shuts them down when ctx is done.
func (r *runner) monitor(ctx context.Context, shards *metrics.ShardHealth) error {
	ended := make(chan error, 1)
	go func() { ended <- shards.Network.Wait() }()
	clean := false // whether all logs were closed; set by shard 0
	for tick, stop := time.Tick(metrics.TickInterval), ctx.Done(); ; {
		select {
		case <-tick:
			shards.Tick(r.events())
			r.log.Tick()
		case <-stop:
			stop = nil
			r.milestone("stopping ...")
			shards.Post(func(first *broker.Shard) {
				if !r.isReady() {
					r.stage = first.StartupStage()
				}
				first.Stop(func(allClosed bool) {
					clean = allClosed
					shards.Network.Stop()
				})
			})
		case <-r.abandoned:
			shards.Network.Stop()
			return <-ended
		case err := <-ended:
			if err == nil {
				r.milestone("%s", stoppedMessage(r.isReady(), clean))
			}
			return err
		}
	}
}

// onReady is called on shard 0 when the node serves clients.
func (r *runner) onReady(listeners []config.Listener, report broker.Report) {
	for _, l := range listeners {
		host := cmp.Or(l.AdvertisedHost, "localhost") // unset if a standalone node binds all interfaces
		r.addrs = append(r.addrs, config.JoinHostPort(host, l.AdvertisedPort))
	}
	r.directories.AbandonHungCalls()
	r.metrics.SetServing()
	r.certificates.Start()
	r.logReady(listeners, report)
	close(r.ready)
}

func (r *runner) isReady() bool {
	select {
	case <-r.ready:
		return true
	default:
		return false
	}
}
