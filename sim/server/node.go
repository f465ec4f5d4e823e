package server

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"odradek/broker"
	"odradek/controller/quorum"
	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/sim"
	"odradek/sim/fault"
	"odradek/sim/internal/crashimage"
	"odradek/sim/internal/disturbance"
	"odradek/sim/trace"
)

// Every node has its own host. port is its client port and peersPort its controller port.
const (
	port      = 9092
	peersPort = 9093
	// controllers is the name of the controller listener.
	controllers = "CONTROLLER"
)

// noticesMax limits the operator messages kept for a process. Half are its first, half its latest.
const noticesMax = 2048

// Config configures a simulated broker.
type Config struct {
	ID kafka.BrokerID
	// Cluster lists the cluster's controllers, or is nil for a standalone node. A node that is not
	// listed has only the broker role. OnlyController gives a listed node only the controller role.
	Cluster        []kafka.BrokerID
	OnlyController bool
	// HostName, when set, names the machine of each node of the cluster. The default is broker-ID.
	HostName func(kafka.BrokerID) string
	// Joins selects a dynamic quorum: the first controller bootstraps the cluster and the other nodes
	// join it. Otherwise all controllers are static voters. A broker-only node may also use Joins with
	// a static quorum.
	Joins bool
	// Misleading, if set, is a wrong bootstrap address that joining nodes try first.
	Misleading env.Address
	// Shards is the initial shard count.
	Shards int
	// Settings are the broker's settings, except for node.id and listeners.
	Settings config.Sources
	Security Security
	// Journal sizes the journals. The zero value selects the defaults.
	Journal journal.Options
	// SegmentsOpen is passed to broker.Config.
	SegmentsOpen int
	// MemoryBytes is passed to broker.Config.
	MemoryBytes int64
	// ControllerPort is the port of the controller listener, or 0 for the default.
	ControllerPort uint16
	// Boots, when set, is called on each shard before the broker boots. The broker sees any changes
	// that Boots makes to w.
	Boots func(w *env.World)
}

// Node is a machine that runs a broker.
type Node struct {
	*sim.Node
	ID      kafka.BrokerID
	config  Config
	address env.Address
	// Static holds the settings for the next start. Lost is the value of --lost-voters for that start.
	Static *config.Static
	Lost   []kafka.BrokerID
	// ClusterID is passed to broker.Config.
	ClusterID string
	// CrashImages, when set before the first start, checks the node's recovery at its disk operations.
	// It is for the simulator's own campaigns and tests.
	CrashImages *crashimage.Checker
	// first is shard 0 of the current process. serves is set once that process is ready.
	first  *broker.Shard
	serves bool
	// firstMonitor is the monitor of first.
	firstMonitor *broker.Monitor
	// shards are the shards of the current process.
	shards []*broker.Shard
	// failedStarts counts the consecutive processes that exited before serving.
	failedStarts int
	// stopped is the incarnation number of the last process on which Stop was called.
	stopped int
	// notices holds the operator messages of the current or last process.
	notices []string
	// trace is the world's trace.
	trace *trace.Trace
}

// Add adds a machine to a world and boots its broker. It returns an error if the settings are
// invalid.
func Add(world *sim.World, c Config) (*Node, error) {
	n := &Node{ID: c.ID, config: c, address: env.Address(fmt.Sprint(c.hostOf(c.ID), ":", port))}
	if err := n.MoveController(c.ControllerPort); err != nil {
		return nil, err
	}
	n.Node = world.AddNode(n.host(), c.Shards, func(w *env.World) {
		first := w.Shards.Self() == 0
		if first {
			n.failedStarts++
			if n.serves || n.Incarnations() == 1 {
				n.failedStarts = 0
			}
			n.first, n.serves, n.shards, n.notices = nil, false, nil, nil
		}
		if c.Boots != nil {
			c.Boots(w)
		}
		shard := n.CrashImages.Boot(n.Node, w, broker.Config{Static: n.Static, Journal: c.Journal,
			Lost: n.Lost, SegmentsOpen: c.SegmentsOpen, MemoryBytes: c.MemoryBytes,
			SigningKeys: c.Security.SigningKeys, Kerberos: c.Security.Kerberos, ClusterID: n.ClusterID,
			Notify: func(notice error) {
				if len(n.notices) == noticesMax {
					n.notices = slices.Delete(n.notices, noticesMax/2, noticesMax/2+1)
				}
				n.notices = append(n.notices, notice.Error())
				w.Trace.Event("tells", notice.Error(), 0, 0)
				if logger := n.Logger(); logger != nil {
					logger.Notice(notice)
				}
			},
			Ready: func(_ []config.Listener, report broker.Report) {
				n.serves = true
				for _, err := range report.Offline {
					w.Trace.Event("is offline", err.Error(), 0, 0)
				}
			}})
		n.monitor(w, shard)
		n.samplePartitions(world, int(w.Shards.Self()), shard)
		if n.shards = append(n.shards, shard); first {
			n.first = shard
		}
	})
	n.OnTerminate = n.Stop
	n.Leading = n.leading
	n.trace = world.Trace()
	return n, nil
}

// MoveController changes the port of the controller listener, with effect from the node's next
// start. It returns an error if the settings are invalid.
func (n *Node) MoveController(to uint16) error {
	c := &n.config
	c.ControllerPort = max(to, peersPort)
	settings := c.Settings
	settings.Flags = append(c.identity(), settings.Flags...)
	static, _, err := config.Load(settings)
	if err != nil {
		return fmt.Errorf("configure broker %d: %w", c.ID, err)
	}
	n.Static = static
	return nil
}

// leading counts the partitions that the broker leads.
func (n *Node) leading() (count int) {
	for _, shard := range n.shards {
		for _, r := range shard.Replicas() {
			if r.Leads() {
				count++
			}
		}
	}
	return count
}

// identity returns the node's ID, role, listener and quorum settings.
func (c *Config) identity() []config.Entry {
	var listeners []string
	listen := func(name string, port uint16) {
		listeners = append(listeners, fmt.Sprintf("%s://%s:%d", name, c.hostOf(c.ID), port))
	}
	entries := []config.Entry{{Name: config.NodeID, Value: fmt.Sprint(c.ID)}}
	if c.OnlyController {
		entries = append(entries, config.Entry{Name: config.ProcessRoles, Value: config.RoleController})
	} else if listen("PLAINTEXT", port); c.Security.Listener {
		listen(SecureListener, securePort)
	}
	if len(c.Cluster) > 0 {
		if slices.Contains(c.Cluster, c.ID) {
			listen(controllers, c.ControllerPort)
		} else {
			entries = append(entries, config.Entry{Name: config.ProcessRoles, Value: config.RoleBroker})
		}
		entries = append(entries,
			config.Entry{Name: config.ControllerListenerNames, Value: controllers},
			config.Entry{Name: config.ListenerProtocolMap, Value: c.Security.protocolMap()})
		entries = append(entries, c.quorum()...)
	}
	return append(entries, config.Entry{Name: config.Listeners, Value: strings.Join(listeners, ",")})
}

// quorum returns the settings for the static voter set or the bootstrap servers.
func (c *Config) quorum() []config.Entry {
	if c.Joins {
		first := fmt.Sprintf("%s:%d", c.hostOf(c.Cluster[0]), peersPort)
		if c.Misleading != "" && c.ID != c.Cluster[0] {
			first = string(c.Misleading) + "," + first
		}
		return []config.Entry{{Name: config.QuorumBootstrap, Value: first},
			{Name: config.QuorumAutoJoin, Value: "true"}}
	}
	var voters []string
	for _, id := range c.Cluster {
		voters = append(voters, fmt.Sprintf("%d@%s:%d", id, c.hostOf(id), peersPort))
	}
	return []config.Entry{{Name: config.QuorumVoters, Value: strings.Join(voters, ",")}}
}

// IsController reports whether the node has the controller role in a cluster.
func (n *Node) IsController() bool { return slices.Contains(n.config.Cluster, n.ID) }

// Controllers returns the name, host and port of the node's controller listener.
func (n *Node) Controllers() (name, host string, at uint16) {
	return controllers, n.host(), n.config.ControllerPort
}

func (c *Config) hostOf(id kafka.BrokerID) string {
	if c.HostName != nil {
		return c.HostName(id)
	}
	return "broker-" + strconv.Itoa(int(id))
}

func (n *Node) host() string { return n.config.hostOf(n.ID) }

// Address returns the address of the client listener.
func (n *Node) Address() env.Address { return n.address }

// PeersAddress returns the address of the controller listener.
func (n *Node) PeersAddress() env.Address {
	return env.Address(fmt.Sprint(n.host(), ":", n.config.ControllerPort))
}

// Serves reports whether the current or last process completed startup.
func (n *Node) Serves() bool { return n.serves }

// Shards returns the shards of the current process, or nil if it is down or still starting. The
// caller must not modify them.
func (n *Node) Shards() []*broker.Shard {
	if !n.Up() || !n.serves {
		return nil
	}
	return n.shards
}

// Quorum returns the node's quorum member, even during startup, or nil if there is none.
func (n *Node) Quorum() *quorum.Quorum {
	if !n.Up() || n.first == nil {
		return nil
	}
	return n.first.Quorum()
}

// WasStopped reports whether Stop was called on the process with the given incarnation number. Such
// a process may still be running while it shuts down its roles one by one.
func (n *Node) WasStopped(process int) bool { return n.stopped == process }

// HasNotice reports whether an operator message of the current process contains text.
func (n *Node) HasNotice(text string) bool {
	return slices.ContainsFunc(n.notices, func(one string) bool { return strings.Contains(one, text) })
}

// FailedStarts returns how many consecutive processes before the current one exited before serving.
func (n *Node) FailedStarts() int { return n.failedStarts }

// Stop shuts the broker down cleanly and then halts its process. It does nothing if the node is
// down.
func (n *Node) Stop() {
	if n.Up() {
		n.trace.Directed.Record(fault.NodeTerminate, n.Name(), "")
	}
	n.stopped = n.Incarnations()
	n.trace.Disturbances.Set(disturbance.Node(n.Index()), disturbance.Shutdown, nil, n.Up())
	n.Spawn(0, "stop in good order", func(_ *task.Task, w *env.World) {
		if n.first != nil {
			n.first.Stop(func(bool) { w.Halt(nil) })
		}
	})
}
