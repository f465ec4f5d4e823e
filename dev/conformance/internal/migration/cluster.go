package migration

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"odradek/dev/conformance/internal/server"
	"odradek/jepsen/live"
	"odradek/netio/loopback"
)

// program is the software that runs a node.
type program string

const (
	kafka   program = "Kafka"
	odradek program = "Odradek"
)

const clusterID = "migrationTestClusterIQ"

// commonProperties makes metadata snapshots frequent, so that Kafka and Odradek each load snapshots
// that the other wrote.
const commonProperties = `controller.listener.names=CONTROLLER
inter.broker.listener.name=INTERNAL
default.replication.factor=3
min.insync.replicas=2
auto.create.topics.enable=false
log.cleaner.dedupe.buffer.size=8388608
metadata.log.max.record.bytes.between.snapshots=4096`

// node is a member of the cluster.
type node struct {
	live.Process
	id                 int32
	broker, controller bool
	program            program
	// internal is the address of the inter-broker listener. Self holds the client and controller
	// addresses.
	internal string
	// inherited names the last metadata snapshot that the node had when Odradek replaced Kafka on it.
	// Any later snapshot was written by Odradek.
	inherited string
}

// String returns a form such as "node 1 (Kafka)".
func (n *node) String() string { return fmt.Sprintf("node %d (%s)", n.id, n.program) }

func (n *node) config() string { return n.Dir + ".properties" }

// addNode allocates a node's ID and addresses. IDs start at 0 so that broker 0 exists: most of
// Kafka's ShareFetch error responses name broker 0 as the leader, and franz-go stalls if there is
// no such broker.
func (r *run) addNode(broker, controller bool) (n *node, err error) {
	n = &node{id: int32(len(r.nodes)), broker: broker, controller: controller, program: kafka}
	n.Dir = r.path(fmt.Sprint("node-", n.id))
	for _, address := range []*string{&n.Self.Clients, &n.Self.Peers, &n.internal} {
		if *address, err = loopback.FreeAddress(); err != nil {
			return nil, err
		}
		if r.kerberos {
			*address = server.KerberosAddress(*address)
		}
	}
	r.nodes = append(r.nodes, n)
	return n, nil
}

// startKafka creates the initial cluster.
func (r *run) startKafka(ctx context.Context) error {
	count := 3
	if r.secured {
		count = 6
		if err := r.writeCredentials(); err != nil {
			return err
		}
	}
	if r.kerberos {
		if err := r.startRealm(); err != nil {
			return err
		}
	}
	for i := range count {
		if _, err := r.addNode(i < 3, i >= count-3 && (i == 0 || !r.soleVoter)); err != nil {
			return err
		}
	}
	if err := r.writeLogSettings(); err != nil {
		return err
	}
	failures := make([]error, count)
	var formatting sync.WaitGroup
	for i, n := range r.nodes {
		formatting.Go(func() { failures[i] = r.format(ctx, n) })
	}
	formatting.Wait()
	if err := errors.Join(failures...); err != nil {
		return err
	}
	return r.start(ctx, r.nodes...)
}

// writeConfig writes a node's server.properties.
func (r *run) writeConfig(n *node) error {
	var roles, listeners []string
	if n.broker {
		roles = []string{"broker"}
		listeners = []string{"CLIENT://" + n.Self.Clients, "INTERNAL://" + n.internal}
	}
	if n.controller {
		roles, listeners = append(roles, "controller"), append(listeners, "CONTROLLER://"+n.Self.Peers)
	}
	lines := append(r.traffic.Properties(), commonProperties, fmt.Sprint("node.id=", n.id),
		"process.roles="+strings.Join(roles, ","), "listeners="+strings.Join(listeners, ","))
	dirs, protocol := n.DataDir(), "PLAINTEXT"
	if r.secured {
		if protocol = "SASL_SSL"; n.broker {
			dirs += "," + n.DataDir() + "2"
		}
		lines = append(lines, r.securityProperties(),
			"controller.quorum.bootstrap.servers="+r.voters("%[2]s"))
	} else {
		lines = append(lines, "controller.quorum.voters="+r.voters("%d@%s"))
	}
	if r.kerberos {
		protocol, lines = "SASL_PLAINTEXT", append(lines, r.kerberosProperties())
	}
	lines = append(lines, "log.dirs="+dirs, fmt.Sprintf(
		"listener.security.protocol.map=CLIENT:%[1]s,INTERNAL:%[1]s,CONTROLLER:%[1]s\n", protocol))
	return r.write(filepath.Base(n.config()), strings.Join(lines, "\n"))
}

// voters formats the ID and address of each controller, and joins them with commas.
func (r *run) voters(format string) string {
	var all []string
	for _, n := range r.nodes {
		if n.controller {
			all = append(all, fmt.Sprintf(format, n.id, n.Self.Peers))
		}
	}
	return strings.Join(all, ",")
}

func (r *run) brokers() (all []*node) {
	for _, n := range r.nodes {
		if n.broker {
			all = append(all, n)
		}
	}
	return all
}

func (r *run) bootstrap() (addresses []string) {
	for _, n := range r.brokers() {
		addresses = append(addresses, n.Self.Clients)
	}
	return addresses
}

// start launches nodes and waits until the cluster is healthy.
func (r *run) start(ctx context.Context, nodes ...*node) error {
	var ids []string
	for _, n := range nodes {
		ids = append(ids, fmt.Sprint(n.id))
		n.Binary, n.Arguments = r.odradekCommand("serve", "--config", n.config())
		if n.program == kafka {
			n.Binary, n.Arguments = "java", r.javaArguments("kafka.Kafka", n.config())
		}
		if err := n.Launch(); err != nil {
			return err
		}
	}
	for _, n := range nodes {
		if err := r.retry(ctx, fmt.Sprint("start ", n), n.connect); err != nil {
			return withLog(err, n)
		}
	}
	// Give `cluster wait` a shorter timeout than stepTimeout, so that it can print why the cluster is
	// unhealthy before it is killed.
	return withLog(r.command(ctx, "cluster", "wait", "--healthy", "--nodes", strings.Join(ids, ","),
		"--timeout", (stepTimeout-5*time.Second).String()), nodes[0])
}

// withLog adds the end of a running node's log to an error. If the node has exited, the error
// already includes the log.
func withLog(err error, n *node) error {
	if err == nil || n.PID() == 0 {
		return err
	}
	return fmt.Errorf("%w\nthe log of %v ends with: %s", err, n, n.OutputTail())
}

// connect checks that the node accepts connections.
func (n *node) connect(ctx context.Context) error {
	address := n.Self.Peers
	if n.broker {
		address = n.Self.Clients
	}
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return err
	}
	return conn.Close()
}

// stop shuts the node down cleanly.
func (n *node) stop(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	return withLog(n.Stop(ctx), n)
}

// command runs an odradek command on the cluster as the operator.
func (r *run) command(ctx context.Context, arguments ...string) error {
	what := "odradek " + strings.Join(arguments, " ")
	arguments = append(arguments, "--bootstrap", strings.Join(r.bootstrap(), ","))
	if r.secured {
		arguments = append(arguments, "--tls-ca", r.path(authorityFile), "--user", operator,
			"--password-file", r.path(passwordFile))
	}
	if r.kerberos {
		arguments = append(arguments, "--command-config", r.path(operatorFile))
	}
	name, arguments := r.odradekCommand(arguments...)
	return r.watch(ctx, what, func(ctx context.Context) error {
		return runProgram(ctx, name, arguments...)
	})
}

func runProgram(ctx context.Context, name string, arguments ...string) error {
	if output, err := exec.CommandContext(ctx, name, arguments...).CombinedOutput(); err != nil {
		return fmt.Errorf("%w\n%s", err, output)
	}
	return nil
}
