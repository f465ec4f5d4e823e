package live

import (
	"cmp"
	"fmt"
	"strings"
)

// Member is a node of a cluster as whoever starts all of its nodes knows it.
type Member struct {
	// ID is its node.id.
	ID int
	// Clients is where clients reach the node, Peers where the other nodes do, each as HOST:PORT.
	Clients, Peers string
	// toClients and toPeers are the addresses of relays to those, if others are to use them.
	toClients, toPeers string
}

// Arguments are those of serve by which a node knows itself and its cluster, of which all members
// are voters. One that is alone has no cluster, and needs no Peers.
func (m Member) Arguments(cluster ...Member) []string {
	listeners := "PLAINTEXT://" + m.Clients
	arguments := []string{"--node.id", fmt.Sprint(m.ID)}
	if len(cluster) > 0 {
		listeners += ",CONTROLLER://" + m.Peers
		var voters []string
		for _, other := range cluster {
			voters = append(voters, fmt.Sprintf("%d@%s", other.ID, cmp.Or(other.toPeers, other.Peers)))
		}
		arguments = append(arguments, "--controller.listener.names", "CONTROLLER",
			"--listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT",
			"--controller.quorum.voters", strings.Join(voters, ","))
	}
	if m.toClients != "" {
		arguments = append(arguments, "--advertised.listeners",
			"PLAINTEXT://"+m.toClients+",CONTROLLER://"+m.toPeers)
	}
	return append(arguments, "--listeners", listeners)
}
