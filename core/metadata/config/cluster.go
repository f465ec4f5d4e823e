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

// Names of the settings for multi-node clusters. Source: Kafka 4.4.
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

// SlowSessionMs is Kafka's default for BrokerSessionMs. If BrokerSessionMs is unset, this timeout
// is used for Apache Kafka brokers and for brokers with a long heartbeat interval.
const SlowSessionMs = 9000

// RackAwareSelector is the value of ReplicaSelector that sends consumers to a replica in their
// rack.
const RackAwareSelector = "org.apache.kafka.common.replica.RackAwareReplicaSelector"

// Voter is a member of the controller quorum and the address of its controller listener.
type Voter struct {
	ID   kafka.BrokerID
	Host string
	Port uint16
}

// Address returns host:port, with brackets around an IPv6 address.
func (v Voter) Address() string { return JoinHostPort(v.Host, v.Port) }

// Cluster holds the settings of a node in a multi-node cluster.
type Cluster struct {
	Roles Roles
	// Voters is the static voter set, sorted by ID. It includes this node if it is a controller. If it
	// is empty, the voter set is in the metadata log (KIP-853).
	Voters []Voter
	// Bootstrap lists the host:port addresses at which a node without metadata finds its cluster. If
	// it is empty, the node creates a new cluster.
	Bootstrap []string
	// AutoJoin is set if the node adds itself to the voter set when that improves fault tolerance.
	AutoJoin bool
	// Controllers is the controller listener. It has no address on a broker-only node.
	Controllers Listener
	// Brokers is the name of the inter-broker listener. It is empty on a controller-only node.
	Brokers string
	// ControllerLogin and BrokerLogin are this node's credentials for other nodes' controller and
	// inter-broker listeners. They are nil without SASL.
	ControllerLogin, BrokerLogin *Login
	// HeartbeatMs is the broker heartbeat interval. A broker that sends no heartbeat for SessionMs is
	// fenced.
	HeartbeatMs, SessionMs int64
	// ElectionMs, FetchMs, BackoffMs and RetryMs are the quorum's timeouts and backoffs.
	ElectionMs, FetchMs, BackoffMs, RetryMs int64
	// LagMs is how long a follower may lag before it leaves the ISR.
	LagMs int64
	// FetchWaitMs is the max wait of a follower's fetch, and FetchBytes its limit per partition.
	FetchWaitMs int64
	FetchBytes  int
	// NearbyReads is set if leaders redirect consumers to a replica in the consumer's rack.
	NearbyReads bool
}

// Voters returns the static voter set, which Load has already validated.
func (l Layers) Voters() []Voter {
	value, _, _ := l.BrokerValue(QuorumVoters)
	voters, _ := parseVoters(value)
	return voters
}

// cluster returns the cluster settings, or nil for a standalone node.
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
		if c.BrokerLogin, err = l.staticOnly().login(brokers, InterBrokerMechanism); err != nil {
			return nil, err
		}
	}
	c.ControllerLogin, err = l.staticOnly().login(c.Controllers, ControllerMechanism)
	return c, err
}

// Clustered reports whether the node is part of a multi-node cluster or allows other nodes to join
// it. Other nodes can join if this node has a controller listener and no static voter set.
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

// StaticVoterCount returns the number of nodes in controller.quorum.voters. The cluster is expected
// to have at least as many brokers.
func (l Layers) StaticVoterCount() int {
	voters, _, _ := l.BrokerValue(QuorumVoters)
	return len(splitList(voters))
}

// controllerNames returns the names of the controller listeners in upper case. The default is
// CONTROLLER, unless listener.security.protocol.map is set. In that case there is no default, and a
// listener that is merely named CONTROLLER is a client listener.
func (l Layers) controllerNames() []string {
	names, _, _ := l.BrokerValue(ControllerListenerNames)
	if _, from, _ := l.BrokerValue(ListenerProtocolMap); names == "" && from == FromDefault {
		names = defaultControllers
	}
	return splitList(strings.ToUpper(names))
}

// defaultControllers is the default name of the controller listener.
const defaultControllers = "CONTROLLER"

// bootstrap returns the bootstrap controller addresses other than this node's own.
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

// parseVoters parses a comma-separated list of ID@host:port and sorts it by ID.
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

// controllerListener returns the listener named first in controller.listener.names.
func (l Layers) controllerListener() (Listener, error) {
	value, _, _ := l.BrokerValue(Listeners)
	endpoints, err := parseEndpoints(Listeners, value)
	if err != nil {
		return Listener{}, err
	}
	if !l.Roles().Controller {
		return l.remoteControllerListener(endpoints)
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

// advertiseController returns the controller listener with its advertised address: the one in
// advertised.listeners, or else the bind address. If that is a wildcard address,
// wildcardControllerHost chooses the host.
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
		if a.name == e.name && (a.host == "" || !isWildcard(a.host)) {
			c.AdvertisedHost, c.AdvertisedPort = a.host, a.port
		}
	}
	if isWildcard(c.AdvertisedHost) {
		clients, err := l.listeners()
		if err != nil {
			return c, err
		}
		c.AdvertisedHost = l.wildcardControllerHost(clients)
	}
	return c, nil
}

// brokerListener returns the inter-broker listener: the one named by inter.broker.listener.name, or
// else the first that matches security.inter.broker.protocol, or else the first client listener.
func (l Layers) brokerListener() (Listener, error) {
	listeners, err := l.listeners()
	if err != nil {
		return Listener{}, err
	}
	name, _, _ := l.BrokerValue(InterBrokerListener)
	protocol, _, _ := l.BrokerValue(InterBrokerProtocol)
	name = strings.ToUpper(name)
	for _, one := range listeners {
		matches := protocol == "" || strings.EqualFold(one.Protocol.String(), protocol)
		if one.Name == name || name == "" && matches {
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
