package live

import (
	"cmp"
	"fmt"
	"strings"
)

// Member holds the ID and addresses of a cluster node.
type Member struct {
	// ID is its node.id.
	ID int
	// Clients is the address of the client listener and Peers that of the controller listener, each as
	// HOST:PORT.
	Clients, Peers string
	// TLS, if set, is the address of a second client listener, which is named SSL.
	TLS string
	// toClients and toPeers, if set, are the addresses of relays, which the node advertises instead of
	// Clients and Peers.
	toClients, toPeers string
	// replicas, if set, is the address of a separate inter-broker listener, and toReplicas that of its
	// relay.
	replicas, toReplicas string
}

// Arguments returns the odradek serve arguments for this node in a cluster whose members are all
// voters. For a single node, omit cluster; the arguments then do not include Peers.
func (m Member) Arguments(cluster ...Member) []string {
	listeners := "PLAINTEXT://" + m.Clients
	arguments := []string{"--node.id", fmt.Sprint(m.ID)}
	advertised := "PLAINTEXT://" + cmp.Or(m.toClients, m.Clients)
	protocols := "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT"
	if m.TLS != "" {
		listeners += ",SSL://" + m.TLS
		advertised += ",SSL://" + m.TLS
		protocols += ",SSL:SSL"
	}
	if m.replicas != "" {
		listeners += ",REPLICATION://" + m.replicas
		advertised += ",REPLICATION://" + m.toReplicas
		protocols += ",REPLICATION:PLAINTEXT"
		arguments = append(arguments, "--inter.broker.listener.name", "REPLICATION")
	}
	if len(cluster) > 0 {
		listeners += ",CONTROLLER://" + m.Peers
		var voters []string
		for _, other := range cluster {
			voters = append(voters, fmt.Sprintf("%d@%s", other.ID, cmp.Or(other.toPeers, other.Peers)))
		}
		arguments = append(arguments, "--controller.listener.names", "CONTROLLER",
			"--listener.security.protocol.map", protocols,
			"--controller.quorum.voters", strings.Join(voters, ","))
	} else if m.TLS != "" {
		// Apache Kafka then has no default protocol for its controller listener.
		arguments = append(arguments, "--listener.security.protocol.map", protocols)
	}
	if m.toPeers != "" {
		arguments = append(arguments, "--advertised.listeners", advertised+",CONTROLLER://"+m.toPeers)
	}
	return append(arguments, "--listeners", listeners)
}
