package serve

import (
	"errors"
	"net"
	"os"
	"path/filepath"
	"slices"

	"odradek/broker"
	"odradek/cmd/odradek/internal/users"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/config"
)

// singleVoter gives a quorum to a node that is the only entry of controller.quorum.voters. Most
// such nodes never get a second broker, so one that cannot have a quorum runs standalone.
func (o *serveOptions) singleVoter(events env.Log, static *config.Static, node config.Node) (
	*config.Static, config.Node) {
	if node.Cluster != nil || config.StaticLayers(static).StaticVoterCount() != 1 {
		return static, node
	}
	clustered, member, err := static.WithQuorum()
	origin, _ := propertyIn(node.LogDir, broker.OriginProperty) // the broker reports a bad file
	if err == nil && origin == "" && len(o.lost) == 0 {
		err = whyStandalone(&member, config.StaticLayers(clustered))
	}
	if err != nil {
		events.Info("running standalone: other brokers cannot connect", "reason", err,
			"remedy", "to add nodes, remove "+config.QuorumVoters+" and keep the controller listener")
		return static, node
	}
	return clustered, member
}

// whyStandalone returns why a directory that has not been in a quorum should not begin one.
func whyStandalone(node *config.Node, layers config.Layers) error {
	state := filepath.Join(node.LogDir, log.DirName(kafka.MetadataTopic, 0), "quorum-state")
	if _, err := os.Stat(state); err == nil {
		return errors.New("the log directory was taken over from another quorum")
	}
	open := func(l config.Listener) bool { return l.SASL == nil && !l.Protocol.TLS() }
	if users.HasMetadata(node.LogDir) && open(node.Cluster.Controllers) &&
		!slices.ContainsFunc(node.Listeners, open) {
		return errors.New("the controller listener would expose existing data without authentication")
	}
	if _, err := joinSecurity(node.Cluster, layers); err != nil {
		return err
	}
	l, err := net.Listen("tcp", node.Cluster.Controllers.Address())
	if err != nil {
		return err
	}
	return l.Close()
}
