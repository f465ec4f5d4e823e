package engine

import (
	"cmp"
	"context" //tidy:allow banned-import it is only passed to callbacks
	"log/slog"
	"time"

	"odradek/client/gateway"
	"odradek/streams/internal/assign"
	"odradek/streams/internal/changelog"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/task"
	"odradek/streams/state"
)

// Config configures an Engine. Graph, Gateway and InstanceID are required. Fields that also exist
// in streams.Config are documented there.
type Config struct {
	Graph   *graph.Graph
	Gateway gateway.Gateway
	// InstanceID is the static member ID, and the suffix of the transactional ID.
	InstanceID string
	// Process is shared by the engines of one process. The default is InstanceID.
	Process string
	Address string

	Backend state.Backend
	Dir     string
	// Inventory is the list that the previous engine with this Dir last passed to SaveInventory.
	Inventory     []LocalStore
	SaveInventory func([]LocalStore)

	Policy            task.Policy
	AtLeastOnce       bool
	ArrivalOrder      bool
	Standbys          int
	ReplicationFactor int16
	// TakeoverLagMax overrides assign.LagMax. Simulations lower it, so that even their short
	// changelogs need warm-up replicas.
	TakeoverLagMax int64
	// ReorderBytes is the size of the records that wait for earlier ones, shared among the tasks.
	ReorderBytes int

	CommitInterval     time.Duration
	SessionTimeout     time.Duration
	ProcessingTimeout  time.Duration // the group's rebalance timeout
	TransactionTimeout time.Duration // the initial value; see adaptTimeout
	// MaintenanceInterval is how often the engine checks for changed topics and trims repartition
	// topics.
	MaintenanceInterval time.Duration

	// Context is the context of callbacks.
	Context  context.Context
	Logger   *slog.Logger
	Observer Observer
	// Lock is held while the View or a store's committed state changes.
	Lock changelog.Locker
	// Published is called after each change of the View, on the engine's goroutine and without Lock.
	Published func(*View)
}

func (c Config) withDefaults() Config {
	c.Process = cmp.Or(c.Process, c.InstanceID)
	c.CommitInterval = cmp.Or(c.CommitInterval, 100*time.Millisecond)
	c.SessionTimeout = cmp.Or(c.SessionTimeout, 10*time.Second)
	c.ProcessingTimeout = cmp.Or(c.ProcessingTimeout, 5*time.Minute)
	c.TransactionTimeout = cmp.Or(c.TransactionTimeout, max(10*time.Second, 4*c.CommitInterval))
	c.MaintenanceInterval = cmp.Or(c.MaintenanceInterval, 30*time.Second)
	c.TakeoverLagMax = cmp.Or(c.TakeoverLagMax, assign.LagMax)
	c.ReorderBytes = cmp.Or(c.ReorderBytes, 64<<20)
	c.Logger = cmp.Or(c.Logger, slog.New(slog.DiscardHandler))
	if c.ArrivalOrder {
		c.Graph = c.Graph.Unsplit()
	}
	if c.Backend == nil {
		c.Backend = state.Memory{}
	}
	if c.Observer == nil {
		c.Observer = NoObserver{}
	}
	if c.Lock == nil {
		c.Lock = noLock{}
	}
	if c.Published == nil {
		c.Published = func(*View) {}
	}
	return c
}

type noLock struct{}

func (noLock) Lock()   {}
func (noLock) Unlock() {}
