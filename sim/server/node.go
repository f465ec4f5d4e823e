package server

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"odradek/broker"
	"odradek/broker/quorum"
	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/sim"
)

// port is where every broker listens, on a host of its own, and peersPort where other brokers of
// its cluster reach it.
const (
	port      = 9092
	peersPort = 9093
	// controllers is the name of the listener there.
	controllers = "CONTROLLER"
)

// Config says what a broker is.
type Config struct {
	ID kafka.BrokerID
	// Cluster are all controllers of its cluster; nil if it is alone. A node that is not among them
	// is only a broker. OnlyController says that one of them is no broker.
	Cluster        []kafka.BrokerID
	OnlyController bool
	// Joins: the first of them begins the cluster, and the others join it. Otherwise all are voters
	// from the beginning. A node that is only a broker may join those, too.
	Joins bool
	// Misleading is where those look for the cluster first that join it; "" is nowhere.
	Misleading env.Address
	// Shards is how many it starts with.
	Shards int
	// Settings are the broker's, but for node.id and listeners.
	Settings config.Sources
	Security Security
	// Journal sizes its journals; the zero value has the defaults.
	Journal journal.Options
	// SegmentsOpen is broker.Config's.
	SegmentsOpen int
	// MemoryBytes is broker.Config's.
	MemoryBytes int64
	// ControllerPort is where other brokers of the cluster reach it; 0 is where they usually do.
	ControllerPort uint16
	// Boots, when set, is called on each shard before the broker boots there. What it
	// changes of the world, the broker gets to see.
	Boots func(w *env.World)
}

// Node is a machine that runs a broker.
type Node struct {
	*sim.Node
	ID      kafka.BrokerID
	config  Config
	address env.Address
	// Static are the settings that it starts with, and Lost the nodes that it gives up.
	Static *config.Static
	Lost   []kafka.BrokerID
	// ClusterID is that of broker.Config.
	ClusterID string
	// first is shard 0 of the present process, serves whether that has begun to serve.
	first  *broker.Shard
	serves bool
	// firstMonitor is the monitor of first.
	firstMonitor *broker.Monitor
	// shards are all of the present process.
	shards []*broker.Shard
	// cutShort is how many processes in a row have ended before they served.
	cutShort int
	// stopped is the last process that was asked to stop.
	stopped int
	// news is what the present process, or the last one, has told whoever runs it.
	news []string
}

// Add adds a machine to a world; its broker boots at once. An error is one of the settings.
func Add(world *sim.World, c Config) (*Node, error) {
	n := &Node{ID: c.ID, config: c, address: env.Address(fmt.Sprint(hostOf(c.ID), ":", port))}
	if err := n.MoveController(c.ControllerPort); err != nil {
		return nil, err
	}
	n.Node = world.AddNode(n.host(), c.Shards, func(w *env.World) {
		first := w.Shards.Self() == 0
		if first {
			n.cutShort++
			if n.serves || n.Incarnations() == 1 {
				n.cutShort = 0
			}
			n.first, n.serves, n.shards, n.news = nil, false, nil, nil
		}
		if c.Boots != nil {
			c.Boots(w)
		}
		shard := broker.Boot(w, broker.Config{Static: n.Static, Journal: c.Journal, Lost: n.Lost,
			SegmentsOpen: c.SegmentsOpen, MemoryBytes: c.MemoryBytes,
			SigningKeys: c.Security.SigningKeys, ClusterID: n.ClusterID,
			Tell: func(news error) {
				n.news = append(n.news, news.Error())
				w.Trace.Event("tells", news.Error(), 0, 0)
				if logger := n.Logger(); logger != nil {
					logger.Notice(news)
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
	n.OnTerminate, n.Leading = n.Stop, n.leading
	return n, nil
}

// MoveController has the broker listen elsewhere for others of its cluster, from its next start on.
// An error is one of its settings.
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

// identity are the settings that say who the broker is, and who the others are.
func (c *Config) identity() []config.Entry {
	var listeners []string
	listen := func(name string, port uint16) {
		listeners = append(listeners, fmt.Sprintf("%s://%s:%d", name, hostOf(c.ID), port))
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

// quorum are the settings that say who votes, or where to find that out.
func (c *Config) quorum() []config.Entry {
	if c.Joins {
		first := fmt.Sprintf("%s:%d", hostOf(c.Cluster[0]), peersPort)
		if c.Misleading != "" && c.ID != c.Cluster[0] {
			first = string(c.Misleading) + "," + first
		}
		return []config.Entry{{Name: config.QuorumBootstrap, Value: first},
			{Name: config.QuorumAutoJoin, Value: "true"}}
	}
	var voters []string
	for _, id := range c.Cluster {
		voters = append(voters, fmt.Sprintf("%d@%s:%d", id, hostOf(id), peersPort))
	}
	return []config.Entry{{Name: config.QuorumVoters, Value: strings.Join(voters, ",")}}
}

// IsController reports whether the node has that role in a cluster.
func (n *Node) IsController() bool { return slices.Contains(n.config.Cluster, n.ID) }

// Controllers is where its controller listens: the listener's name, the host and the port.
func (n *Node) Controllers() (name, host string, at uint16) {
	return controllers, n.host(), n.config.ControllerPort
}

func hostOf(id kafka.BrokerID) string { return "broker-" + strconv.Itoa(int(id)) }

func (n *Node) host() string { return hostOf(n.ID) }

// Address is where the broker listens.
func (n *Node) Address() env.Address { return n.address }

// PeersAddress is where it listens for other brokers of its cluster, and as a controller.
func (n *Node) PeersAddress() env.Address {
	return env.Address(fmt.Sprint(n.host(), ":", n.config.ControllerPort))
}

// Serves reports whether the present process, or the last one, has got so far that it serves.
func (n *Node) Serves() bool { return n.serves }

// Shards are the broker's, of the present process; none while there is none, or as long as it makes
// itself ready. They are to be looked at, not changed.
func (n *Node) Shards() []*broker.Shard {
	if !n.Up() || !n.serves {
		return nil
	}
	return n.shards
}

// Quorum is the node's part in the quorum, also while it makes itself ready; nil if it has none.
func (n *Node) Quorum() *quorum.Quorum {
	if !n.Up() || n.first == nil {
		return nil
	}
	return n.first.Quorum()
}

// WasStopped reports whether a process was asked to stop: it gives things up, one after the other.
func (n *Node) WasStopped(process int) bool { return n.stopped == process }

// Tells reports whether the present process has told something that contains a text.
func (n *Node) Tells(text string) bool {
	return slices.ContainsFunc(n.news, func(one string) bool { return strings.Contains(one, text) })
}

// CutShort is how many processes in a row, before the present one, have ended before they served.
func (n *Node) CutShort() int { return n.cutShort }

// Stop asks the broker to stop in good order, and ends its process then. Nothing happens while
// there is none.
func (n *Node) Stop() {
	n.stopped = n.Incarnations()
	n.Spawn(0, "stop in good order", func(_ *task.Task, w *env.World) {
		if n.first != nil {
			n.first.Stop(func(bool) { w.Halt(nil) })
		}
	})
}
