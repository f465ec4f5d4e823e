package observe

import (
	"fmt"
	"math"
	"slices"
	"time"

	"odradek/broker"
	"odradek/controller"
	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/image"
	"odradek/sim"
	"odradek/sim/cluster"
	"odradek/sim/server"
)

// All makes Observer.Partition return every record.
const All = math.MaxInt

// recordsShown limits each replica's records in a State.
const recordsShown = 64

// Options configures an Observer. Its functions may be nil, and neither may change the run.
type Options struct {
	// Mark returns the client that sent a record, and whether it has been acknowledged so far.
	Mark func(Stored) Origin
	// Narrate receives each event when it happens.
	Narrate func(Event)
	// ElectsByRule is set if a variant of the protocol chooses the leaders, whatever the ISR.
	ElectsByRule bool
}

// Stored is a data record as read from a log.
type Stored struct {
	Topic     string
	Partition kafka.Partition
	Offset    kafka.Offset
	Timestamp kafka.Timestamp
	batch.Record
}

// Origin is what a record's producer knows of it.
type Origin struct {
	Producer     string
	Acknowledged bool
	// Offset is the acknowledged offset, or -1 if the producer has not learned one.
	Offset kafka.Offset
	// Broker sent the acknowledgement.
	Broker kafka.BrokerID
}

// Observer follows the brokers of one world.
type Observer struct {
	world   *sim.World
	options Options
	nodes   []*nodeView
	// metadata is the newest image that any node has applied.
	metadata *image.Image
	// elected won the quorum's latest election, that of electedEpoch.
	elected      *nodeView
	electedEpoch int32
	// lastLeaders holds the latest leader of each partition that has had one.
	lastLeaders  map[kafka.TopicPartition]kafka.BrokerID
	groups       map[string]*groupView
	transactions map[string]*transactionView
	cleaned      map[kafka.TopicPartition]map[kafka.Offset]cleanedEntry
}

// nodeView is what is known of a node. It outlives the node's processes.
type nodeView struct {
	*server.Node
	isBroker bool
	isVoter  bool
	voter    Voter
	fencings int
	metadata *image.Image
	replicas map[kafka.TopicPartition]*replicaView
	// timer is valid unless deadline, which is on the clock of the voter's process, is Never.
	timer    Timer
	deadline kafka.Instant
	// metadataLog belongs to a voter's latest process that has opened it, or is nil.
	metadataLog *log.Log
	// orphaned is set if the node has metadata from a log that all voters have lost.
	orphaned bool
}

// shardView lists what to inspect after a turn of one process's shard.
type shardView struct {
	node  *nodeView
	index int
	// The lists are valid for this metadata and this value of Shard.Moves.
	metadata     *image.Image
	moves        int
	replicas     []*replicaView
	coordinators []*coordinatorView
	// internalLed counts the partitions of internal topics that the shard leads.
	internalLed int
}

// New returns an observer without nodes.
func New(world *sim.World, options Options) *Observer {
	return &Observer{
		world:        world,
		options:      options,
		metadata:     image.Empty(),
		lastLeaders:  map[kafka.TopicPartition]kafka.BrokerID{},
		groups:       map[string]*groupView{},
		transactions: map[string]*transactionView{},
		cleaned:      map[kafka.TopicPartition]map[kafka.Offset]cleanedEntry{},
	}
}

// Add adds a node to a cluster, and observes it.
func (o *Observer) Add(to *cluster.Cluster, c server.Config) (*server.Node, error) {
	n := &nodeView{
		isBroker: !c.OnlyController,
		isVoter:  len(c.Cluster) == 0 || slices.Contains(c.Cluster, c.ID),
		metadata: image.Empty(),
		replicas: map[kafka.TopicPartition]*replicaView{},
	}
	boots := c.Boots
	c.Boots = func(w *env.World) {
		if boots != nil {
			boots(w)
		}
		s := &shardView{node: n, index: int(w.Shards.Self())}
		w.Log = o.watchLog(n, w.Log)
		n.AfterTurn(s.index, func() { o.sample(s) })
	}
	added, err := to.Add(c)
	if err != nil {
		return nil, err
	}
	n.Node = added
	o.nodes = append(o.nodes, n)
	return added, nil
}

// State returns a snapshot, which shares no memory with the observer.
func (o *Observer) State() State {
	return State{
		Nodes:        o.Nodes(),
		Quorum:       o.Quorum(),
		Partitions:   o.Partitions(recordsShown),
		Groups:       o.Groups(),
		Transactions: o.Transactions(),
	}
}

// Metadata returns the newest metadata that any node has applied.
func (o *Observer) Metadata() *image.Image { return o.metadata }

// Nodes returns the nodes in the order in which they were added.
func (o *Observer) Nodes() []Node {
	nodes := []Node{}
	for _, n := range o.nodes {
		node := Node{
			ID:     int32(n.ID),
			Name:   n.Name(),
			Status: n.status(),
			Broker: n.isBroker,
			Voter:  n.isVoter,
		}
		if registered := o.metadata.Broker(n.ID); registered != nil {
			node.Fenced = registered.Fenced
			node.Fencings = n.fencings
			if registered.Rack != nil {
				node.Rack = *registered.Rack
			}
		}
		nodes = append(nodes, node)
	}
	return nodes
}

// Rescan rereads a node's logs. Call it after corrupting the node's files.
func (o *Observer) Rescan(node *server.Node) {
	for _, r := range o.node(node.ID).replicas {
		r.markCorruption()
	}
}

// sample inspects a shard after its turn.
func (o *Observer) sample(s *shardView) {
	shard := s.node.Shard(s.index)
	if shard == nil || s.node.Doomed() {
		return
	}
	if s.index == 0 && s.node.isVoter {
		o.sampleVoter(s.node)
	}
	metadata := shard.Metadata()
	if metadata == nil {
		return
	}
	changed := metadata != s.metadata || shard.Moves() != s.moves
	if changed {
		s.node.metadata = metadata
		if o.follows(s.node) {
			o.sampleMetadata(metadata)
			o.dropReassigned(s.node)
		}
		s.listReplicas(shard)
	}
	if changed || len(s.coordinators) != s.internalLed {
		s.listCoordinators(shard)
	}
	for _, r := range s.replicas {
		o.sampleReplica(r, shard.Replica(r.id))
	}
	for _, c := range s.coordinators {
		o.sampleCoordinator(c)
	}
}

func (s *shardView) listReplicas(shard *broker.Shard) {
	s.metadata = shard.Metadata()
	s.moves = shard.Moves()
	s.replicas = s.replicas[:0]
	s.internalLed = 0
	for id, live := range shard.Replicas() {
		topic := s.metadata.TopicByID(id.Topic).Name
		if controller.IsInternal(topic) {
			if live.Leads() {
				s.internalLed++
			}
			continue
		}
		if s.node.replicas[id] == nil {
			s.node.replicas[id] = &replicaView{node: s.node, id: id, topic: topic}
		}
		s.replicas = append(s.replicas, s.node.replicas[id])
	}
}

func (n *nodeView) status() Status {
	switch {
	case !n.Up():
		return Down
	case !n.Serves():
		return Starting
	}
	return Up
}

// node returns the node with an ID, or nil.
func (o *Observer) node(id kafka.BrokerID) *nodeView {
	for _, n := range o.nodes {
		if n.ID == id {
			return n
		}
	}
	return nil
}

func (o *Observer) name(id kafka.BrokerID) string {
	if n := o.node(id); n != nil {
		return n.Name()
	}
	return ""
}

// names returns the nodes' names in the order of their IDs.
func (o *Observer) names(ids []kafka.BrokerID) []string {
	names := []string{}
	for _, id := range slices.Sorted(slices.Values(ids)) {
		names = append(names, o.name(id))
	}
	return names
}

func (o *Observer) narrate(kind Kind, actor, format string, args ...any) {
	if o.options.Narrate == nil {
		return
	}
	o.options.Narrate(Event{
		At:    time.Duration(o.world.Now()),
		Kind:  kind,
		Actor: actor,
		Text:  fmt.Sprintf(format, args...),
	})
}
