package node

import (
	"context"
	"errors"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"

	"odradek/broker"
	"odradek/core/metadata/config"
	"odradek/diskio/providers"
	"odradek/netio"
	"odradek/node/internal/join"
	"odradek/node/logdir"
	"odradek/node/memlimit"
	"odradek/node/nodeopts"
)

// clusterIDAlphabet is URL-safe base64, in which Kafka writes IDs.
const clusterIDAlphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"

// configure loads and completes the settings, and opens the log.
func (r *runner) configure(ctx context.Context) error {
	if id := r.config.ClusterID; strings.Trim(id, clusterIDAlphabet) != "" {
		return nodeopts.Configf("invalid cluster ID %q: use letters, digits, - and _, as in "+
			"MkU3OEVBNTcwNTJENDM2Qg", id)
	}
	for _, name := range []string{"log.dirs", "log.dir"} {
		if dir, ok := r.config.Settings[name]; ok && strings.TrimSpace(dir) == "" {
			return nodeopts.Configf("setting %s is empty: name a directory, or omit the setting", name)
		}
	}
	warnings, err := r.load(ctx)
	if err != nil {
		return err
	}
	for _, warning := range warnings {
		r.events().Warn("note: " + warning)
	}
	if r.node, err = r.layers().Node(); err != nil {
		return nodeopts.Configf("%w", err)
	}
	if len(r.config.Join) > 0 && r.node.Cluster == nil {
		return nodeopts.Configf("joining a cluster requires a controller listener: add "+
			"CONTROLLER://host:port to %s, and name it in %s", config.Listeners,
			config.ControllerListenerNames)
	}
	if err := r.configureSingleVoter(); err != nil {
		return err
	}
	r.configureWildcardHost(ctx)
	if err := r.configureDefaultStore(); err != nil {
		return err
	}
	r.memory = memlimit.Detect()
	if r.host, err = inspectHost(&r.node, r.memory.Bytes); err != nil {
		return err
	}
	if r.node.Shards == 0 {
		r.node.Shards = r.host.defaultShards()
	}
	if err := r.host.check(r.node.Shards); err != nil {
		return err
	}
	if r.options.Check != nil {
		return r.options.Check(r.node, r.layers())
	}
	return nil
}

func (r *runner) layers() config.Layers { return config.StaticLayers(r.static) }

// load sets r.static. It opens the log before joining a cluster, so that retries can be logged.
func (r *runner) load(ctx context.Context) (warnings []string, err error) {
	load := config.Load
	joiner := &join.Joiner{Addresses: r.config.Join, Waiting: func(stage string) { r.stage = stage }}
	if len(r.config.Join) > 0 {
		load = joiner.Load
	}
	if r.static, warnings, err = load(r.sources()); err != nil {
		return nil, &nodeopts.Error{Kind: ErrConfig, Err: err, Warnings: warnings}
	}
	r.openLog()
	if len(r.config.Join) > 0 {
		r.static, warnings, err = joiner.Complete(ctx, r.events())
	}
	return warnings, err
}

func (r *runner) sources() config.Sources {
	sources := config.Sources{FlagPrefix: "setting "}
	for _, name := range slices.Sorted(maps.Keys(r.config.Settings)) {
		sources.Flags = append(sources.Flags, config.Entry{Name: name, Value: r.config.Settings[name]})
	}
	if r.options.Sources != nil {
		sources = *r.options.Sources
	}
	sources.Providers = providers.New
	return sources
}

// configureSingleVoter enables the quorum on a node that is the only entry of
// controller.quorum.voters. If the node cannot form a quorum, it runs standalone instead of
// failing, because most such nodes never get a second broker. That does not apply to the voter of a
// cluster that Apache Kafka ran with other brokers, which would be left without a controller.
func (r *runner) configureSingleVoter() error {
	if r.node.Cluster != nil || r.layers().StaticVoterCount() != 1 {
		return nil
	}
	static, node, err := r.static.WithQuorum()
	// Ignore a read error here: the broker reports it when it opens the directory.
	origin, _ := logdir.Property(r.node.LogDir, broker.OriginProperty)
	switch {
	case origin != "", len(r.options.LostVoters) > 0:
	case logdir.HasQuorumState(r.node.LogDir) &&
		logdir.IsSoleVoterOfCluster(r.node.LogDir, r.node.NodeID):
		if err != nil {
			return nodeopts.Configf("%w; node %d is the only controller of other brokers. To run it "+
				"without them, remove %s and the controller listener", err, r.node.NodeID,
				config.QuorumVoters)
		}
	case err == nil:
		err = checkNewQuorum(&node, config.StaticLayers(static))
	}
	if err != nil {
		r.events().Info("running standalone: other brokers cannot connect", "reason", err,
			"remedy", "to add nodes, remove "+config.QuorumVoters+" and keep the controller listener")
		return nil
	}
	r.static, r.node = static, node
	return nil
}

// checkNewQuorum returns an error if a node that has never been in a quorum should not form one.
func checkNewQuorum(node *config.Node, layers config.Layers) error {
	if logdir.HasQuorumState(node.LogDir) {
		return errors.New("the log directory was taken over from another quorum")
	}
	insecure := func(l config.Listener) bool { return l.SASL == nil && !l.Protocol.TLS() }
	if logdir.HasMetadata(node.LogDir) && insecure(node.Cluster.Controllers) &&
		!slices.ContainsFunc(node.Listeners, insecure) {
		return errors.New("the controller listener would expose existing data without authentication")
	}
	if _, err := join.LoadSecurity(node.Cluster, layers); err != nil {
		return err
	}
	l, err := net.Listen("tcp", node.Cluster.Controllers.Address())
	if err != nil {
		return err
	}
	return l.Close()
}

// configureWildcardHost makes a cluster member advertise this machine's address or name for
// listeners that are bound to all interfaces.
func (r *runner) configureWildcardHost(ctx context.Context) {
	if r.node.Cluster == nil {
		return
	}
	peers := slices.Clone(r.node.Cluster.Bootstrap)
	for _, v := range r.node.Cluster.Voters {
		peers = append(peers, v.Address())
	}
	needsName := slices.ContainsFunc(r.node.AllListeners(),
		func(l config.Listener) bool { return l.Host == "" && l.Protocol.TLS() })
	r.static = r.static.WithMachineHost(sync.OnceValue(func() string {
		return netio.MachineHost(ctx, peers, needsName)
	}))
}
