package broker

import (
	"odradek/broker/internal/api/admin"
	"odradek/broker/internal/api/fetch"
	"odradek/broker/internal/api/groups"
	"odradek/broker/internal/api/produce"
	"odradek/broker/internal/api/share"
	"odradek/broker/internal/api/transactions"
	"odradek/broker/internal/authorize"
	"odradek/broker/internal/coordination"
	"odradek/broker/internal/dial"
	"odradek/broker/internal/kraft"
	"odradek/broker/internal/logdirs"
	"odradek/broker/internal/membership"
	"odradek/broker/internal/persister"
	"odradek/broker/internal/quotas"
	"odradek/broker/internal/session"
	"odradek/broker/internal/timekeeper"
	"odradek/controller/janitor"
	"odradek/core/base/budget"
	"odradek/core/shard"
	"odradek/replica/partitions"
	"odradek/replica/replication"
	"odradek/replica/storage"
	"odradek/replica/tiering"
)

// Shard is one single-threaded part of a broker. It owns some connections and some partitions, and
// communicates with the other shards through mailboxes.
type Shard struct {
	ctx    *shard.Context
	shards shard.Siblings[*Shard]

	// The components, in construction order. Each calls those listed before it directly, and those
	// listed after it through callbacks.
	clientState  *quotas.StateLimiter
	store        *storage.Store
	scrubber     *partitions.Scrubber
	access       *authorize.Control
	quotas       *quotas.Manager
	sessions     *session.Server
	dialer       *dial.Dialer
	timekeeper   *timekeeper.Keeper
	member       *membership.Member
	cluster      *kraft.Manager
	janitor      *janitor.Janitor
	partitions   *partitions.Table
	replication  *replication.Manager
	tiering      *tiering.Manager
	logDirs      *logdirs.Manager
	router       *coordination.Router
	persister    *persister.Client
	groups       *groups.Handler
	transactions *transactions.Handler
	produce      *produce.Handler
	deadLetters  *share.DeadLetterWriter
	fetch        *fetch.Handler
	share        *share.Handler
	groupMetrics *groups.Collector
	telemetry    *admin.TelemetryHandler // nil without telemetry.enable

	handlers     session.Routes
	certificates Certificates
	// outOfDescriptors is Config.OutOfDescriptors.
	outOfDescriptors func() bool
	// updates are the metadata images that wait to be applied, in order.
	updates []kraft.ImageUpdate
	// identified is set on shard 0 once meta.properties has been read. stopRequested is set by Stop.
	identified, stopRequested bool
	// startupAborted is set while a failed startup closes the log directories.
	startupAborted bool
	// metricsMemory is this shard's part of SetMetricsBytes.
	metricsMemory budget.Account
}

// newShard builds the components and connects them.
func newShard(ctx *shard.Context, c *Config) *Shard {
	ctx.MemoryBytes = c.MemoryBytes
	s := &Shard{ctx: ctx, certificates: c.Certificates, outOfDescriptors: c.OutOfDescriptors}
	s.shards = shard.Register(ctx, s)
	ctx.Abort = s.abort
	s.clientState = quotas.NewStateLimiter(ctx, c.MachineMemoryBytes)
	up := callbacks{s}
	s.store = storage.New(ctx, c.Journal, c.SegmentsOpen)
	s.store.OnTooFewFiles = c.OnTooFewFiles
	s.scrubber = partitions.NewScrubber(ctx, s.store, s.scrubLogs)
	s.access = authorize.NewControl(ctx, up)
	s.quotas = quotas.New(ctx)
	s.sessions = session.New(ctx, s.access, s.quotas, up, c.SigningKeys)
	s.sessions.Kerberos = c.Kerberos
	if ctx.Node.Cluster == nil {
		s.sessions.LocalSecret = c.LocalSecret
	}
	s.dialer = dial.New(ctx, s.sessions)
	s.timekeeper = timekeeper.New(ctx, s.store, s.dialer)
	s.member = membership.New(ctx, s.dialer, c.Lost)
	s.cluster = kraft.New(ctx, kraft.Dependencies{Host: up, Store: s.store, Member: s.member,
		Dialer: s.dialer, Access: s.access, Quotas: s.quotas, Scrubber: s.scrubber,
		Sessions: s.sessions, Timekeeper: s.timekeeper,
		StoreFailing: func() bool { return s.janitor.Failing() }}, c.FirstUsers)
	s.janitor = janitor.New(ctx, s.cluster)
	s.partitions = partitions.New(ctx, s.store, up)
	s.replication = replication.New(ctx, replication.Dependencies{Store: s.store,
		Partitions: s.partitions, Dialer: s.dialer, Cluster: s.cluster, Scrubber: s.scrubber,
		Tiering: up})
	s.tiering = tiering.New(ctx, tiering.Dependencies{Partitions: s.partitions,
		Replication: s.replication, Cluster: s.cluster, Recheck: s.janitor.Recheck,
		SegmentsOpen: c.SegmentsOpen})
	s.logDirs = logdirs.New(ctx, s.store, s.partitions, s.cluster, s.conditions)
	s.logDirs.Tiers = s.tiering.Sizes
	s.router = coordination.New(ctx, s.partitions, s.cluster, s.replication)
	s.persister = persister.New(ctx, persister.Dependencies{Partitions: s.partitions,
		Router: s.router, Dialer: s.dialer, Cluster: s.cluster})
	s.groups = groups.New(ctx, groups.Dependencies{Router: s.router, Cluster: s.cluster,
		Partitions: s.partitions, Persister: s.persister, Dialer: s.dialer})
	s.transactions = transactions.New(ctx, transactions.Dependencies{
		Partitions: s.partitions, Router: s.router, Dialer: s.dialer, Cluster: s.cluster})
	s.produce = produce.New(ctx, produce.Dependencies{Partitions: s.partitions, Sessions: s.sessions,
		Quotas: s.quotas, Cluster: s.cluster, Transactions: s.transactions})
	s.deadLetters = share.NewDeadLetterWriter(ctx, share.DeadLetterDependencies{Produce: s.produce,
		Replication: s.replication, Dialer: s.dialer, Cluster: s.cluster, Tiering: s.tiering})
	s.fetch = fetch.New(ctx, fetch.Dependencies{Partitions: s.partitions, Sessions: s.sessions,
		Quotas: s.quotas, Cluster: s.cluster, Replication: s.replication, Scrubber: s.scrubber,
		Store: s.store, Tiering: s.tiering})
	s.share = share.New(ctx, share.Dependencies{Partitions: s.partitions, Sessions: s.sessions,
		Quotas: s.quotas, Persister: s.persister, DeadLetters: s.deadLetters,
		Replication: s.replication, Scrubber: s.scrubber, Tiering: s.tiering})
	s.groupMetrics = groups.NewCollector(ctx, groups.CollectorDependencies{Router: s.router,
		Persister: s.persister, Topics: s.groups.Topics, ListOffsets: s.listOffsetsAt})
	s.metricsMemory = ctx.Budget.Open(budget.Metrics)
	s.telemetry = admin.NewTelemetryHandler(ctx, c.Telemetry)
	s.addRoutes(admin.New(ctx, s.partitions, s.cluster, c.Certificates, c.SetLogLevel))
	ctx.World.Shards.Receive(s.receive)
	return s
}
