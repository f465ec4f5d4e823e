package stage

import (
	"context"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/variant"
	"odradek/jepsen/history"
	"odradek/lab/player/observe"
	"odradek/lab/scenario"
	"odradek/sim"
	"odradek/sim/cluster"
	"odradek/sim/invariants"
	"odradek/sim/network"
	"odradek/sim/server"
	"odradek/sim/trace"
)

// Admin is the machine that sends admin requests. No target includes it.
const Admin = "admin"

// turnCost is the simulated time of one turn of an event loop, whatever its work.
const turnCost = 5 * time.Microsecond

// Config configures a Stage.
type Config struct {
	Seed uint64
	// Protocol is nil for the broker's own.
	Protocol *scenario.Protocol
	// Record keeps the data for a timeline.
	Record bool
	// Mark is passed to the observer.
	Mark func(observe.Stored) observe.Origin
	// Narrate, if set, receives each line of the story at once.
	Narrate func(Line)
}

// Stage is a cluster and its clients' machines.
type Stage struct {
	World    *sim.World
	Cluster  *cluster.Cluster
	Observer *observe.Observer
	// Machines is indexed by sim.Node.Index. The nodes come first, in the order of their IDs.
	Machines []*Machine
	// Context cancels Await.
	Context context.Context
	// Breakpoint, if set, suspends Await.
	Breakpoint *Breakpoint
	// Line is the number of the line that is running. The story is told only while it is positive.
	Line    int
	Story   []Line
	History []history.Event
	// Missed lists the faults and rules that never took effect.
	Missed []Miss
	// Notes describe what limits the run's checks or records.
	Notes []string
	// Protocol is Config.Protocol.
	Protocol *scenario.Protocol

	config  Config
	aliases map[string]*Machine
	// rules are those of Protocol with checks, or nil. ruleErr is the first check that has failed.
	rules   *variant.Rules
	ruleErr error
	// violated lists the invariants that Protocol has violated.
	violated []string
	// startedAt is when the cluster became ready, or 0.
	startedAt time.Duration
	recording *trace.Recording
	faultIDs  int64
	// epilogue precedes the next line of the story, or is nil.
	epilogue *Line
	usage
}

// Machine is a node or a client.
type Machine struct {
	*sim.Node
	// Server is nil for a client.
	Server        *server.Node
	Rack          string
	Broker, Voter bool

	// diskFault is set once the disk has been slow, corrupt or erased, and wiped in the last case.
	diskFault, wiped bool
}

// IsClient reports whether the machine runs a producer or a consumer.
func (m *Machine) IsClient() bool { return m.Server == nil && m.Name() != Admin }

// New returns a stage without machines. The caller must call Close.
func New(ctx context.Context, config Config) *Stage {
	links := network.DefaultConfig()
	links.WindowMax = 1 << 30 // only the programs' socket buffers limit a connection
	s := &Stage{
		Context: ctx, Protocol: config.Protocol, config: config, aliases: map[string]*Machine{},
	}
	s.rules = s.checkedRules()
	s.World = sim.New(sim.Config{
		Seed: config.Seed, Network: links, TurnCost: turnCost, Record: config.Record,
	})
	s.Cluster = cluster.New(s.World, invariants.Config{
		Unscripted: true,
		LostLogDir: func(id kafka.BrokerID) bool { return s.Machines[id-1].wiped },
		Report:     s.noteViolation,
	})
	s.recording = s.World.Trace().Recording
	s.Observer = observe.New(s.World, observe.Options{
		Mark:         config.Mark,
		ElectsByRule: s.Protocol != nil && s.Protocol.Elect != nil,
		Narrate:      func(e observe.Event) { s.Narrate(string(e.Kind), e.Actor, e.Text) },
	})
	return s
}

// AddClient adds a client's machine, which the caller must start.
func (s *Stage) AddClient(name, rack string, boot sim.Boot) *Machine {
	m := &Machine{Rack: rack}
	m.Node = s.World.AddClient(name, func(w *env.World) {
		m.AfterTurn(0, s.Changed)
		boot(w)
	})
	m.KeepDown()
	s.Machines = append(s.Machines, m)
	return m
}

// Close ends the run. Without a Protocol, a Failure in the report is a bug in Odradek.
func (s *Stage) Close() *sim.Report {
	s.Line = 0
	report := s.Cluster.Close()
	report.Nodes = len(s.Nodes())
	report.Recording = s.recording
	return report
}
