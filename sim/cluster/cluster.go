package cluster

import (
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/sim"
	"odradek/sim/fault"
	"odradek/sim/invariants"
	"odradek/sim/invariants/outputs"
	"odradek/sim/server"
)

// Cluster is the brokers and controllers of a world. Hooks run in the order of their registration.
type Cluster struct {
	World *sim.World
	// Nodes lists the nodes in the order in which they were added.
	Nodes []*server.Node
	// Checker is nil for a single node, and after WaiveMetadataHistory.
	Checker *invariants.Checker

	premises invariants.Config
	outputs  *outputs.Checker
	// historyWaived is set by WaiveMetadataHistory.
	historyWaived bool
	// brokers lists the nodes that have the broker role.
	brokers    []*server.Node
	bootHooks  []func(*server.Node, *env.World)
	eventHooks []func(*server.Node, Event)
	haltHooks  []func(*server.Node, error)
	haltCauses []func(*server.Node, error) bool
}

// Event holds the arguments of env.Trace.Event.
type Event struct {
	Kind, Subject string
	A, B          int64
}

// New returns a cluster without nodes. The premises tell the invariants what the harness may do to
// it; New sets their World and Nodes.
func New(world *sim.World, premises invariants.Config) *Cluster {
	premises.World = world
	if premises.Report == nil {
		premises.Report = world.FailWith
	}
	return &Cluster{World: world, premises: premises, outputs: outputs.New(world, premises.Report)}
}

// Add adds a machine, which boots when the world next runs. It returns an error if the settings are
// invalid.
func (c *Cluster) Add(config server.Config) (*server.Node, error) {
	m := &member{cluster: c, boots: config.Boots}
	config.Boots = m.boot
	n, err := server.Add(c.World, config)
	if err != nil {
		return nil, err
	}
	m.node = n
	c.Nodes = append(c.Nodes, n)
	if !config.OnlyController {
		c.brokers = append(c.brokers, n)
	}
	if c.Checker != nil {
		c.Checker.AddNode(n)
	} else if !c.historyWaived {
		c.startChecker()
	}
	return n, nil
}

// Voters returns server.Config.Cluster for the nodes 1 to size, if all of them are controllers. A
// single node is standalone.
func Voters(size int) []kafka.BrokerID {
	if size == 1 {
		return nil
	}
	var ids []kafka.BrokerID
	for i := range size {
		ids = append(ids, kafka.BrokerID(i+1))
	}
	return ids
}

// OnBoot registers f to run on each shard before a broker boots there, after server.Config.Boots.
// The broker sees any changes that f makes to w.
func (c *Cluster) OnBoot(f func(n *server.Node, w *env.World)) {
	c.bootHooks = append(c.bootHooks, f)
}

// OnEvent registers f to run after each trace event of a broker, once the invariants have seen it.
func (c *Cluster) OnEvent(f func(n *server.Node, e Event)) {
	c.eventHooks = append(c.eventHooks, f)
}

// member connects a node's processes to the cluster.
type member struct {
	cluster *Cluster
	node    *server.Node
	boots   func(*env.World)
	// errorsAtBoot is how many I/O errors the node's disk had returned to earlier processes.
	errorsAtBoot int
	// editsAtBoot counts the edits of the disk before the current process, and editsSurvived those
	// before the last process that has served.
	editsAtBoot, editsSurvived int
}

// boot prepares the environment of one shard of a new process.
func (m *member) boot(w *env.World) {
	if w.Shards.Self() == 0 {
		m.errorsAtBoot = m.node.Disk().Harm().Errors
		m.editsAtBoot = m.node.Disk().Harm().Edits
	}
	if m.boots != nil {
		m.boots(w)
	}
	for _, hook := range m.cluster.bootHooks {
		hook(m.node, w)
	}
	w.Trace = observedTrace{w.Trace, m}
	m.cluster.outputs.Boot(m.node, w)
	halt := w.Halt
	w.Halt = func(reason error) {
		m.checkHalt(reason)
		halt(reason)
	}
}

// observedTrace passes a node's events to the invariants and the hooks.
type observedTrace struct {
	env.Trace
	member *member
}

// Event implements env.Trace.
func (t observedTrace) Event(kind, subject string, a, b int64) {
	if m := t.member; m.node.Serves() {
		m.editsSurvived = m.editsAtBoot
	}
	t.Trace.Event(kind, subject, a, b)
	c := t.member.cluster
	c.Checker.HandleEvent(t.member.node, kind)
	for _, hook := range c.eventHooks {
		hook(t.member.node, Event{kind, subject, a, b})
	}
}

const isolated = "from all other nodes"

// Isolate partitions a node from all others until Reconnect. Clients can still reach it.
func (c *Cluster) Isolate(n *server.Node) {
	faults := c.World.Trace().Directed
	faults.Set(fault.NetworkPartition, n.Name(), isolated, true)
	defer faults.Mute()()
	for _, other := range c.Nodes {
		c.World.PartitionLink(n.Node, other.Node)
	}
}

// Reconnect restores the links that Isolate has cut.
func (c *Cluster) Reconnect(n *server.Node) {
	c.World.Trace().Directed.Set(fault.NetworkPartition, n.Name(), isolated, false)
	for _, other := range c.Nodes {
		c.World.RepairLink(n.Node, other.Node)
	}
}

// Close runs the checks that are too expensive to repeat, and ends the run.
func (c *Cluster) Close() *sim.Report {
	if c.World.Failure() == nil {
		c.Checker.CheckEpochs()
	}
	return c.World.Close()
}
