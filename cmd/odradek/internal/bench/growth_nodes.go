package bench

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"odradek/jepsen/live"
	"odradek/netio/certs"
	"odradek/netio/loopback"
)

const (
	// protocolMap lacks the protocol of the listener SECURE, which a dimension may choose.
	protocolMap  = "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SECURE:"
	saslSettings = protocolMap + "SASL_PLAINTEXT sasl.enabled.mechanisms=SCRAM-SHA-256"

	// commonSettings let Apache Kafka run with a single broker.
	commonSettings = protocolMap + `PLAINTEXT
		controller.listener.names=CONTROLLER inter.broker.listener.name=PLAINTEXT
		default.replication.factor=1 offsets.topic.replication.factor=1
		transaction.state.log.replication.factor=1 transaction.state.log.min.isr=1
		share.coordinator.state.topic.replication.factor=1 share.coordinator.state.topic.min.isr=1`
	scramModule = "listener.name.secure.scram-sha-256.sasl.jaas.config=" +
		"org.apache.kafka.common.security.scram.ScramLoginModule required;"

	// profileTimeout limits the shutdown during which the nodes write their profiles.
	profileTimeout = 30 * time.Second
)

// trialCluster holds the nodes of a trial. The controller is a separate process, because a node
// that stalls together with its controller is never fenced.
type trialCluster struct {
	broker *live.Process
	// nodes holds the broker and, without --combined, the controller.
	nodes []*live.Process
	// The addresses of the listeners.
	plain, secure, metrics, controller string
	// roots verifies the broker's certificate.
	roots *x509.CertPool

	dir, profileDir string
}

// newCluster configures the nodes without starting them.
func (b *growthBench) newCluster(d dimension, size int) (_ *trialCluster, err error) {
	name := fmt.Sprint(d.name, "-", size)
	c := &trialCluster{dir: filepath.Join(b.run.dir, name)}
	if b.run.profileDir != "" {
		c.profileDir = filepath.Join(b.run.profileDir, name)
	}
	for _, address := range []*string{&c.plain, &c.secure, &c.metrics, &c.controller} {
		if *address, err = loopback.FreeAddress(); err != nil {
			return nil, err
		}
	}
	keystore, err := c.writeKeystore()
	if err != nil {
		return nil, err
	}
	common := strings.Fields(commonSettings + " " + d.settings)
	common = append(common, "controller.quorum.voters=1@"+c.controller)
	own := []string{fmt.Sprint("shards=", b.shards), "metrics.listener=" + c.metrics,
		"ssl.keystore.type=PEM", "ssl.keystore.location=" + keystore, scramModule}
	listeners := "listeners=PLAINTEXT://" + c.plain + ",SECURE://" + c.secure
	quorum := "CONTROLLER://" + c.controller
	if b.combined {
		own = append(own, "node.id=1", "process.roles=broker,controller", listeners+","+quorum)
	} else {
		own = append(own, "node.id=2", "process.roles=broker", listeners)
	}
	c.broker = b.addNode(c, "broker", c.plain, slices.Concat(common, own))
	if !b.combined {
		own = []string{"node.id=1", "process.roles=controller", "shards=1", "listeners=" + quorum}
		b.addNode(c, "controller", c.controller, slices.Concat(common, own))
	}
	return c, nil
}

// addNode adds a node that responds at address. The last value of a setting applies.
func (b *growthBench) addNode(c *trialCluster, name, address string,
	settings []string) *live.Process {
	node := &live.Process{
		Binary:       b.run.binary,
		Dir:          filepath.Join(c.dir, name),
		Self:         live.Member{Clients: address},
		StartTimeout: b.run.timeout,
	}
	node.Arguments = []string{"serve", "--log.dirs", node.DataDir()}
	for _, setting := range settings {
		node.Arguments = append(node.Arguments, "--"+setting)
	}
	node.Arguments = append(node.Arguments, b.run.arguments...)
	if c.profileDir != "" {
		node.Arguments = append(node.Arguments, "--profile", filepath.Join(c.profileDir, name))
	}
	if b.memoryLimit > 0 {
		node.Environment = []string{fmt.Sprint("GOMEMLIMIT=", int64(b.memoryLimit))}
	}
	c.nodes = append(c.nodes, node)
	return node
}

// writeKeystore issues the broker's certificate, and returns the path of its PEM file.
func (c *trialCluster) writeKeystore() (string, error) {
	authority, err := certs.NewAuthority("growth", time.Now().AddDate(1, 0, 0))
	if err != nil {
		return "", err
	}
	issued, err := authority.Issue("broker", "localhost")
	if err != nil {
		return "", err
	}
	c.roots = x509.NewCertPool()
	c.roots.AppendCertsFromPEM([]byte(authority.Certificate))
	if err := os.MkdirAll(c.dir, 0o755); err != nil {
		return "", err
	}
	path := filepath.Join(c.dir, "broker.pem")
	return path, os.WriteFile(path, []byte(issued.Key+issued.Certificate), 0o600)
}

// start starts the nodes, and waits until they respond.
func (c *trialCluster) start(ctx context.Context) error {
	for _, node := range slices.Backward(c.nodes) {
		if err := node.Launch(); err != nil {
			return err
		}
	}
	for _, node := range slices.Backward(c.nodes) {
		if err := node.Await(ctx); err != nil {
			return err
		}
	}
	var err error
	for _, node := range c.nodes {
		err = errors.Join(err, checkExeced(node))
	}
	return err
}

func (c *trialCluster) pids() (pids []int) {
	for _, node := range c.nodes {
		pids = append(pids, node.PID())
	}
	return pids
}

// exitError returns an error if a node has exited unexpectedly.
func (c *trialCluster) exitError() (err error) {
	for _, node := range c.nodes {
		err = errors.Join(err, node.Ended())
	}
	return err
}

// close kills the nodes and deletes their data.
func (c *trialCluster) close() (err error) {
	for _, node := range c.nodes {
		if c.profileDir != "" {
			err = errors.Join(err, c.saveProfile(node))
		}
		node.Kill()
	}
	// Deleting a partition's directory can wait for the disk, so delete many at a time. The final
	// RemoveAll reports whatever fails here.
	entries, _ := os.ReadDir(c.broker.DataDir())
	together(scriptConnections, func(worker int) {
		for i := worker; i < len(entries); i += scriptConnections {
			_ = os.RemoveAll(filepath.Join(c.broker.DataDir(), entries[i].Name())) // see above
		}
	})
	return errors.Join(err, os.RemoveAll(c.dir))
}

// saveProfile shuts a node down, which makes it write its profiles, and copies its log.
func (c *trialCluster) saveProfile(node *live.Process) error {
	ctx, cancel := context.WithTimeout(context.Background(), profileTimeout)
	defer cancel()
	var stopErr error
	if node.PID() != 0 {
		stopErr = node.Stop(ctx)
	}
	log, err := os.ReadFile(filepath.Join(node.Dir, "broker.log"))
	if err != nil {
		return err
	}
	if err := os.MkdirAll(c.profileDir, 0o755); err != nil {
		return err
	}
	path := filepath.Join(c.profileDir, filepath.Base(node.Dir)+".log")
	return errors.Join(stopErr, os.WriteFile(path, log, 0o644))
}
