package serve

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/console"
	"odradek/core/env"
	"odradek/core/metadata/config"
	"odradek/netio/certs"
)

// Ports of a node that joins a cluster and does not say others: those that a single node has.
const (
	joinClientsPort     = 9092
	joinControllersPort = 9093
	// joinPortStep is from there to the next ones to try, where another node has these.
	joinPortStep = 10
	joinPortMax  = 9992
)

// joinCluster completes the settings of a machine that joins a cluster. What a person has set
// stays as it is.
func (o *serveOptions) joinCluster(ctx context.Context, c *console.Console, sources config.Sources) (
	config.Sources, error) {
	k := &connection.Connector{Console: c, Bootstrap: o.join, Timeout: 10 * time.Second}
	seeds, invalid := k.Seeds()
	static, _, err := config.Load(sources)
	if err != nil { // a node that is only a broker cannot be without controllers
		sources.Flags = append(slices.Clip(sources.Flags),
			config.Entry{Name: config.QuorumBootstrap, Value: strings.Join(seeds, ",")})
		if static, _, err = config.Load(sources); err != nil {
			return sources, cmp.Or(invalid, settingsFault(err))
		}
	}
	layers := config.StaticLayers(static)
	log := openNodeLog(c, layers)
	if err = invalid; err == nil {
		sources, err = joinSettings(ctx, k, log.Log, seeds, sources, layers)
	}
	return sources, log.close(err)
}

// joinSettings adds the quorum's address, listeners and a node ID, unless layers has them.
func joinSettings(ctx context.Context, k *connection.Connector, log env.Log, seeds []string,
	sources config.Sources, layers config.Layers) (config.Sources, error) {
	set := func(name string) bool {
		_, from, _ := layers.BrokerValue(name)
		return from == config.FromStart
	}
	if set(config.QuorumVoters) {
		return sources, clierr.Usagef("--join and %s don't go together: with a list of all nodes there is"+
			" nothing to join", config.QuorumVoters)
	}
	add := func(name, value string) {
		if !set(name) {
			sources.Flags = append([]config.Entry{{Name: name, Value: value}}, sources.Flags...)
		}
	}
	add(config.QuorumBootstrap, strings.Join(seeds, ","))
	add(config.QuorumAutoJoin, "true")
	if !set(config.Listeners) {
		listeners, err := listenersToward(seeds[0])
		if err != nil {
			return sources, err
		}
		if !layers.Roles().Controller {
			listeners, _, _ = strings.Cut(listeners, ",")
		}
		add(config.Listeners, listeners)
	}
	if set(config.NodeID) {
		return sources, nil
	}
	static, _, err := config.Load(sources) // now with its listeners
	if err != nil {
		return sources, settingsFault(err)
	}
	layers = config.StaticLayers(static)
	node, err := layers.Node()
	if err != nil {
		return sources, settingsFault(err)
	}
	id, err := propertyIn(node.LogDir, config.NodeID)
	if errors.Is(err, fs.ErrNotExist) {
		if k.Security, err = joinSecurity(node.Cluster, layers); err == nil {
			id, err = ChooseNodeID(ctx, k, log, &node)
		}
	}
	if err == nil {
		add(config.NodeID, id)
	}
	return sources, err
}

// joinSecurity is how a node connects to the one that it joins: as to a listener for controllers.
func joinSecurity(cluster *config.Cluster, layers config.Layers) (s *connection.Security, err error) {
	s = &connection.Security{}
	if cluster == nil {
		return s, nil
	}
	if l := cluster.Controllers; l.Protocol.TLS() {
		if s.TLS, err = certs.Load(layers.TLS(l.Name)); err != nil {
			return nil, clierr.Wrap("listener "+l.Name, err)
		}
	}
	if l := cluster.ControllerLogin; l != nil {
		s.SASL, err = connection.Credentials{Mechanism: l.Mechanism, User: l.User, Password: l.Password}.SASL()
	}
	return s, err
}

// listenersToward are listeners at this machine's own address on the way to another one.
func listenersToward(other string) (string, error) {
	conn, err := net.Dial("udp", other) // sends nothing: it only looks for the way
	if err != nil {
		return "", clierr.Wrap("find the way to "+other, err)
	}
	defer conn.Close()
	host, _, err := net.SplitHostPort(conn.LocalAddr().String())
	if err != nil {
		return "", err
	}
	free := func(port int) bool {
		l, err := net.Listen("tcp", config.JoinHostPort(host, uint16(port)))
		if err == nil {
			l.Close()
		}
		return err == nil
	}
	shift := 0
	for joinClientsPort+shift < joinPortMax && !(free(joinClientsPort+shift) &&
		free(joinControllersPort+shift)) {
		shift += joinPortStep
	}
	return fmt.Sprintf("PLAINTEXT://%s,CONTROLLER://%s",
		config.JoinHostPort(host, uint16(joinClientsPort+shift)),
		config.JoinHostPort(host, uint16(joinControllersPort+shift))), nil
}

// propertyIn is a value of a log directory's meta.properties.
func propertyIn(directory, key string) (string, error) {
	text, err := os.ReadFile(filepath.Join(directory, "meta.properties"))
	if err != nil {
		return "", err
	}
	properties, err := config.ParseProperties(string(text))
	if err != nil {
		return "", clierr.Wrap("read meta.properties", err)
	}
	value := ""
	for _, p := range properties {
		if p.Key == key {
			value = p.Value
		}
	}
	return value, nil
}
