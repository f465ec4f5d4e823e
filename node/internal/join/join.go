package join

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"slices"
	"strconv"
	"strings"

	"odradek/core/env"
	"odradek/core/metadata/config"
	"odradek/node/logdir"
	"odradek/node/nodeopts"
)

// The default client port is the first port p in 9092, 9102, ... for which both p and p+1 are free.
// The controller listener uses p+1.
const (
	defaultPort = 9092
	portStep    = 10
	portMax     = 9992
)

// Joiner derives the settings of a joining node. Call Load, then Complete.
type Joiner struct {
	// Addresses lists nodes of the cluster, as host or host:port.
	Addresses []string
	// Waiting is called with a status message while the node waits for its ID, and with "" once it has
	// the ID.
	Waiting func(stage string)

	sources  config.Sources
	given    config.Layers
	seeds    []string
	security Security
}

// Load loads the user's settings as config.Load does, and keeps them for Complete. If loading
// fails, it retries with the join addresses as the quorum's bootstrap servers, because the settings
// of a broker-only node are invalid without them.
func (j *Joiner) Load(sources config.Sources) (*config.Static, []string, error) {
	static, warnings, err := config.Load(sources)
	if err != nil {
		if j.seeds, err = parseAddresses(j.Addresses); err != nil {
			return nil, nil, err
		}
		sources.Flags = append(slices.Clip(sources.Flags),
			config.Entry{Name: config.QuorumBootstrap, Value: strings.Join(j.seeds, ",")})
		if static, warnings, err = config.Load(sources); err != nil {
			return nil, warnings, err
		}
	}
	j.sources, j.given = sources, config.StaticLayers(static)
	return static, warnings, nil
}

// Complete returns the final settings. It contacts the cluster if the node has no ID yet.
func (j *Joiner) Complete(ctx context.Context, log env.Log) (
	static *config.Static, warnings []string, err error) {
	if j.seeds, err = parseAddresses(j.Addresses); err != nil {
		return nil, nil, err
	}
	if j.isSet(config.QuorumVoters) {
		return nil, nil, nodeopts.Configf("cannot join a cluster when %s is set: a node with a "+
			"static voter list finds its cluster without joining", config.QuorumVoters)
	}
	j.setDefault(config.QuorumBootstrap, strings.Join(j.seeds, ","))
	j.setDefault(config.QuorumAutoJoin, "true")
	if !j.isSet(config.Listeners) {
		host, err := localHost(ctx, j.seeds)
		if err != nil {
			return nil, nil, err
		}
		listeners := defaultListeners(host)
		if !j.given.Roles().Controller {
			listeners, _, _ = strings.Cut(listeners, ",")
		}
		j.setDefault(config.Listeners, listeners)
	}
	if static, warnings, err = j.reload(); err != nil || j.isSet(config.NodeID) {
		return static, warnings, err
	}
	id, err := j.nodeID(ctx, log, config.StaticLayers(static))
	if err != nil {
		return nil, nil, err
	}
	j.Waiting("")
	j.setDefault(config.NodeID, id)
	return j.reload()
}

func (j *Joiner) isSet(name string) bool {
	_, from, _ := j.given.BrokerValue(name)
	return from == config.FromStart
}

func (j *Joiner) setDefault(name, value string) {
	if !j.isSet(name) {
		j.sources.Flags = append([]config.Entry{{Name: name, Value: value}}, j.sources.Flags...)
	}
}

func (j *Joiner) reload() (*config.Static, []string, error) {
	static, warnings, err := config.Load(j.sources)
	if err != nil {
		err = &nodeopts.Error{Kind: nodeopts.ErrConfig, Err: err}
	}
	return static, warnings, err
}

// nodeID returns the ID in the log directory, or obtains one from the cluster.
func (j *Joiner) nodeID(ctx context.Context, log env.Log, layers config.Layers) (string, error) {
	node, err := layers.Node()
	if err != nil {
		return "", nodeopts.Configf("%w", err)
	}
	if id, err := logdir.Property(node.LogDir, config.NodeID); !errors.Is(err, fs.ErrNotExist) {
		return id, err
	}
	for _, dir := range node.LogDirs { // the metadata disk may be new, so try log.dirs
		if id, err := logdir.Property(dir, config.NodeID); err == nil {
			return id, nil
		}
	}
	if j.security, err = LoadSecurity(node.Cluster, layers); err != nil {
		return "", err
	}
	return j.chooseNodeID(ctx, log, &node)
}

// parseAddresses validates addresses and adds the default port.
func parseAddresses(addresses []string) (seeds []string, err error) {
	for _, seed := range addresses {
		if seed = strings.TrimSpace(seed); seed == "" {
			continue
		}
		if !strings.Contains(seed, ":") || strings.HasSuffix(seed, "]") {
			seed += ":" + strconv.Itoa(defaultPort)
		}
		if host, port, err := net.SplitHostPort(seed); err != nil || host == "" || port == "" {
			return nil, nodeopts.Configf("invalid join address %q: use HOST:PORT", seed)
		}
		seeds = append(seeds, seed)
	}
	if len(seeds) == 0 {
		return nil, nodeopts.Configf("the join address is empty: use HOST:PORT")
	}
	return seeds, nil
}

// localHost returns the IP address that this machine uses to reach the first seed with a route. The
// name of a stopped container, for example, does not resolve.
func localHost(ctx context.Context, seeds []string) (string, error) {
	var failure error
	for _, seed := range seeds {
		conn, err := new(net.Dialer).DialContext(ctx, "udp", seed) // a UDP dial only finds a route
		if err != nil {
			failure = err
			continue
		}
		host, _, err := net.SplitHostPort(conn.LocalAddr().String())
		conn.Close()
		return host, err
	}
	return "", fmt.Errorf("find a route to %s: %w", strings.Join(seeds, ", "), failure)
}

// defaultListeners returns a client listener and a controller listener on free ports of host.
func defaultListeners(host string) string {
	taken := func(port uint16) bool {
		l, err := net.Listen("tcp", config.JoinHostPort(host, port))
		if err == nil {
			l.Close()
		}
		return err != nil
	}
	port := uint16(defaultPort)
	for port < portMax && (taken(port) || taken(port+1)) {
		port += portStep
	}
	return fmt.Sprintf("PLAINTEXT://%s,CONTROLLER://%s", config.JoinHostPort(host, port),
		config.JoinHostPort(host, port+1))
}
