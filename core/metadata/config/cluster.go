package config

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"odradek/core/kafka"
	"odradek/core/order"
)

// Names of the settings of a cluster of several nodes. Source: Kafka 4.3.
const (
	BrokerHeartbeatMs     = "broker.heartbeat.interval.ms"
	BrokerSessionMs       = "broker.session.timeout.ms"
	InterBrokerListener   = "inter.broker.listener.name"
	QuorumAutoJoin        = "controller.quorum.auto.join.enable"
	QuorumBootstrap       = "controller.quorum.bootstrap.servers"
	QuorumElectionBackoff = "controller.quorum.election.backoff.max.ms"
	QuorumElectionTimeout = "controller.quorum.election.timeout.ms"
	QuorumFetchTimeout    = "controller.quorum.fetch.timeout.ms"
	QuorumRetryBackoff    = "controller.quorum.retry.backoff.ms"
	QuorumVoters          = "controller.quorum.voters"
	ReplicaFetchBytes     = "replica.fetch.max.bytes"
	ReplicaFetchWaitMs    = "replica.fetch.wait.max.ms"
	ReplicaLagTimeMs      = "replica.lag.time.max.ms"
	ReplicaSelector       = "replica.selector.class"
)

// SlowSessionMs replaces the default of BrokerSessionMs for Apache Kafka brokers, and for others
// with a long heartbeat interval. It is Kafka's default.
const SlowSessionMs = 9000

// RackAwareSelector is the value of ReplicaSelector that sends consumers to a replica in their
// rack.
const RackAwareSelector = "org.apache.kafka.common.replica.RackAwareReplicaSelector"

// Voter is a node that takes part in the quorum, and where its controller listens.
type Voter struct {
	ID   kafka.BrokerID
	Host string
	Port uint16
}

// Address is host:port, with brackets around an IPv6 address.
func (v Voter) Address() string { return JoinHostPort(v.Host, v.Port) }

// Cluster is what a node's settings say of the cluster of several nodes that it is part of.
type Cluster struct {
	Roles Roles
	// Voters are the nodes of the quorum by id, this one among them if it is a controller. Without
	// any, the metadata log says who votes (KIP-853).
	Voters []Voter
	// Bootstrap is where a node that has no metadata yet finds its cluster, as host:port. Without
	// any, it begins one.
	Bootstrap []string
	// AutoJoin: this node becomes a voter by itself where that makes the quorum stronger.
	AutoJoin bool
	// Controllers is where other nodes reach this node's controller. It has no address on a node that
	// is only a broker.
	Controllers Listener
	// Brokers is the name of the listener by which brokers fetch from each other; empty on a node that
	// is only a controller.
	Brokers string
	// ControllerLogin and BrokerLogin are how this node logs in at these two listeners of the others;
	// nil without SASL.
	ControllerLogin, BrokerLogin *Login
	// HeartbeatMs is how often a broker tells the controller that it is there, and SessionMs after
	// how long without that it is taken for gone.
	HeartbeatMs, SessionMs int64
	// ElectionMs, FetchMs, BackoffMs and RetryMs are the times of the quorum.
	ElectionMs, FetchMs, BackoffMs, RetryMs int64
	// LagMs is how long a follower may be behind before it is out of sync.
	LagMs int64
	// FetchWaitMs is how long a follower's fetch may wait, and FetchBytes what it asks of a
	// partition.
	FetchWaitMs int64
	FetchBytes  int
	// NearbyReads: a leader sends consumers to a replica in their own rack.
	NearbyReads bool
}

// Voters are the voters that the settings name, which were checked when they were loaded.
func (l Layers) Voters() []Voter {
	value, _, _ := l.BrokerValue(QuorumVoters)
	voters, _ := parseVoters(value)
	return voters
}

// cluster is nil for a node that is its cluster.
func (l Layers) cluster() (*Cluster, error) {
	if !l.Clustered() {
		return nil, nil
	}
	value, _, _ := l.BrokerValue(QuorumVoters)
	voters, err := parseVoters(value)
	if err != nil {
		return nil, err
	}
	long := func(name string) int64 {
		value, _, _ := l.BrokerValue(name)
		return number(value)
	}
	roles := l.Roles()
	if err := checkVoters(roles, kafka.BrokerID(long(NodeID)), voters, value); err != nil {
		return nil, err
	}
	c := &Cluster{Roles: roles, Voters: voters, HeartbeatMs: long(BrokerHeartbeatMs),
		SessionMs: long(BrokerSessionMs), ElectionMs: long(QuorumElectionTimeout),
		FetchMs: long(QuorumFetchTimeout), BackoffMs: long(QuorumElectionBackoff),
		RetryMs: long(QuorumRetryBackoff), LagMs: long(ReplicaLagTimeMs),
		FetchWaitMs: long(ReplicaFetchWaitMs), FetchBytes: int(long(ReplicaFetchBytes))}
	join, _, _ := l.BrokerValue(QuorumAutoJoin)
	c.AutoJoin = join == "true" && roles.Controller
	selector, _, _ := l.BrokerValue(ReplicaSelector)
	c.NearbyReads = selector == RackAwareSelector
	session := c.SessionMs
	if _, from, _ := l.BrokerValue(BrokerSessionMs); from == FromDefault {
		session = SlowSessionMs
	}
	if session < 2*c.HeartbeatMs {
		return nil, invalid(BrokerSessionMs, fmt.Sprint(session), fmt.Sprintf(
			"must be at least twice %s (%d), or brokers can be fenced between heartbeats",
			BrokerHeartbeatMs, c.HeartbeatMs))
	}
	if c.Controllers, err = l.controllerListener(); err != nil {
		return nil, err
	}
	if c.Bootstrap, err = l.bootstrap(c.Controllers); err != nil {
		return nil, err
	}
	if !roles.Controller && len(voters)+len(c.Bootstrap) == 0 {
		return nil, invalid(ProcessRoles, RoleBroker, "a broker-only node requires controllers: list"+
			" them in "+QuorumVoters+" or "+QuorumBootstrap+", or use --join")
	}
	if roles.Broker {
		brokers, err := l.brokerListener()
		if err != nil {
			return nil, err
		}
		c.Brokers = brokers.Name
		if c.BrokerLogin, err = l.atStart().login(brokers, InterBrokerMechanism); err != nil {
			return nil, err
		}
	}
	c.ControllerLogin, err = l.atStart().login(c.Controllers, ControllerMechanism)
	return c, err
}

// Clustered reports whether the node is part of a cluster of several, or one that others may join:
// then it has a listener for them, and the voters are not in its settings.
func (l Layers) Clustered() bool {
	if roles := l.Roles(); !roles.Broker || !roles.Controller {
		return true
	}
	voters, _, _ := l.BrokerValue(QuorumVoters)
	if voters != "" {
		static, _ := l.Static.(*Static)
		return strings.Contains(voters, ",") || static != nil && static.quorum
	}
	value, _, _ := l.BrokerValue(Listeners)
	names := l.controllerNames()
	return slices.ContainsFunc(splitList(value), func(one string) bool {
		name, _, _ := strings.Cut(one, "://")
		return slices.Contains(names, strings.ToUpper(name))
	})
}

// StaticVoterCount is how many nodes controller.quorum.voters names. A cluster is expected to get
// as many brokers, at least.
func (l Layers) StaticVoterCount() int {
	voters, _, _ := l.BrokerValue(QuorumVoters)
	return len(splitList(voters))
}

// controllerNames are the names of listeners for controllers, in capitals. Where nothing says any,
// CONTROLLER is one, unless somebody has said what is spoken there: then it is for clients.
func (l Layers) controllerNames() []string {
	names, _, _ := l.BrokerValue(ControllerListenerNames)
	if _, from, _ := l.BrokerValue(ListenerProtocolMap); names == "" && from == FromDefault {
		names = defaultControllers
	}
	return splitList(strings.ToUpper(names))
}

// defaultControllers is the name of the listener for controllers where nothing says another.
const defaultControllers = "CONTROLLER"

// bootstrap reads where other controllers are. This node's own address leads nowhere.
func (l Layers) bootstrap(own Listener) ([]string, error) {
	value, _, _ := l.BrokerValue(QuorumBootstrap)
	var all []string
	for _, text := range splitList(value) {
		at, err := parseEndpoint(QuorumBootstrap, defaultControllers+"://"+text)
		if err != nil {
			return nil, err
		}
		if at.host != own.Host || at.port != own.Port {
			all = append(all, JoinHostPort(at.host, at.port))
		}
	}
	return all, nil
}

// parseVoters reads id@host:port, separated by commas.
func parseVoters(value string) ([]Voter, error) {
	var voters []Voter
	for _, text := range splitList(value) {
		number, rest, found := strings.Cut(text, "@")
		id, err := strconv.ParseInt(number, 10, 32)
		if !found || err != nil || id < 0 {
			return nil, invalid(QuorumVoters, text, "expected ID@host:port, for example 1@localhost:9093")
		}
		at, err := parseEndpoint(QuorumVoters, "CONTROLLER://"+rest)
		if err != nil {
			return nil, err
		}
		if slices.ContainsFunc(voters, func(v Voter) bool { return v.ID == kafka.BrokerID(id) }) {
			return nil, invalid(QuorumVoters, text, fmt.Sprintf("node %d is listed twice", id))
		}
		voters = append(voters, Voter{kafka.BrokerID(id), at.host, at.port})
	}
	order.Sort(voters, func(a, b Voter) int { return cmp.Compare(a.ID, b.ID) })
	return voters, nil
}

// controllerListener is the one of the listeners that controller.listener.names has first.
func (l Layers) controllerListener() (Listener, error) {
	value, _, _ := l.BrokerValue(Listeners)
	endpoints, err := parseEndpoints(Listeners, value)
	if err != nil {
		return Listener{}, err
	}
	if !l.Roles().Controller {
		return l.controllersOfOthers(endpoints)
	}
	names := l.controllerNames()
	for _, e := range endpoints {
		if len(names) > 0 && e.name == names[0] {
			return l.advertiseController(e)
		}
	}
	return Listener{}, invalid(ControllerListenerNames, strings.Join(names, ","),
		"a controller requires a controller listener: set "+ControllerListenerNames+
			"=CONTROLLER and add CONTROLLER://host:port to "+Listeners)
}

// advertiseController says where others reach this node's controller: by advertised.listeners, or
// where it listens; if that is everywhere, see wildcardControllerHost.
func (l Layers) advertiseController(e endpoint) (Listener, error) {
	c, err := l.listenerAt(e)
	if err != nil {
		return c, err
	}
	value, _, _ := l.BrokerValue(AdvertisedListeners)
	advertised, err := parseEndpoints(AdvertisedListeners, value)
	if err != nil {
		return c, err
	}
	for _, a := range advertised {
		if a.name == e.name && (a.host == "" || !isEverywhere(a.host)) {
			c.AdvertisedHost, c.AdvertisedPort = a.host, a.port
		}
	}
	if isEverywhere(c.AdvertisedHost) {
		clients, err := l.listeners()
		if err != nil {
			return c, err
		}
		c.AdvertisedHost = l.wildcardControllerHost(clients)
	}
	return c, nil
}

// brokerListener is the listener that other brokers use: the one that is named for it, or the first
// with the protocol that is named, or the first one.
func (l Layers) brokerListener() (Listener, error) {
	listeners, err := l.listeners()
	if err != nil {
		return Listener{}, err
	}
	name, _, _ := l.BrokerValue(InterBrokerListener)
	protocol, _, _ := l.BrokerValue(InterBrokerProtocol)
	name = strings.ToUpper(name)
	for _, one := range listeners {
		speaks := protocol == "" || strings.EqualFold(one.Protocol.String(), protocol)
		if one.Name == name || name == "" && speaks {
			return one, nil
		}
	}
	if name == "" {
		return Listener{}, invalid(InterBrokerProtocol, protocol, "none of the "+Listeners+
			" uses this protocol")
	}
	return Listener{}, invalid(InterBrokerListener, name,
		"must be one of the "+Listeners+", and not a controller listener")
}
