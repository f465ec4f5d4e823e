package platform

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"odradek/dev/testkit/suite"
	"odradek/jepsen/process"
	"odradek/jepsen/testserver"
	"odradek/netio/loopback"
	"odradek/netio/wait"
)

const (
	nodeCount = 3
	// password is that of every user, and the key of the metadata backup.
	password     = "platform-test"
	pollInterval = 500 * time.Millisecond
	timeout      = 3 * time.Minute
)

// cluster is the nodes, and the other processes of the odradek binary.
type cluster struct {
	t   *testing.T
	dir string
	s3  *testserver.S3Server
	// binary is the version of the commands that start from now on.
	binary          string
	brokers, voters []string
	processes       map[string]*process.Process
	// starts numbers the logs.
	starts int
}

func newCluster(t *testing.T, binary string) *cluster {
	c := &cluster{t: t, dir: t.TempDir(), s3: testserver.S3(t), binary: binary,
		processes: map[string]*process.Process{}}
	for node := range nodeCount {
		c.brokers = append(c.brokers, loopback.MustFreeAddress(t))
		c.voters = append(c.voters, fmt.Sprint(node+1, "@", loopback.MustFreeAddress(t)))
	}
	c.run("security", "try", c.path("tls"))
	c.writeFile("password", password)
	for _, user := range []string{"admin", "app", "stranger"} {
		c.writeFile(user+".properties", "security.protocol=SASL_SSL\nsasl.mechanism=SCRAM-SHA-256\n"+
			c.login(user))
	}
	c.startEmpty()
	return c
}

func (c *cluster) path(name string) string { return filepath.Join(c.dir, name) }

func (c *cluster) writeFile(name, text string) string {
	suite.NoError(c.t, os.WriteFile(c.path(name), []byte(text), 0o600))
	return c.path(name)
}

// login returns the settings that clients and nodes share.
func (c *cluster) login(user string) string {
	return fmt.Sprintf("ssl.truststore.type=PEM\nssl.truststore.location=%s\nsasl.jaas.config="+
		"org.apache.kafka.common.security.scram.ScramLoginModule required username=%q password=%q;\n",
		c.path("tls/ca.pem"), user, password)
}

func nodeName(node int) string { return fmt.Sprint("node-", node+1) }

// startEmpty starts all nodes on empty disks.
func (c *cluster) startEmpty() {
	for node := range nodeCount {
		c.run("users", "add", "admin", "--password-stdin", "--data", c.path(nodeName(node)))
		c.startNode(node)
	}
	c.awaitHealthy()
}

func (c *cluster) startNode(node int) {
	id, controller, _ := strings.Cut(c.voters[node], "@")
	settings := []string{
		"node.id=" + id,
		"process.roles=broker,controller",
		"log.dirs=" + c.path(nodeName(node)),
		"listeners=SASL_SSL://" + c.brokers[node] + ",CONTROLLER://" + controller,
		"controller.listener.names=CONTROLLER",
		"inter.broker.listener.name=SASL_SSL",
		"listener.security.protocol.map=SASL_SSL:SASL_SSL,CONTROLLER:SASL_SSL",
		"controller.quorum.voters=" + strings.Join(c.voters, ","),
		"ssl.keystore.location=" + c.path("tls/server.pem"),
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
		"super.users=User:admin",
		"default.replication.factor=3",
		"min.insync.replicas=2",
		"offsets.topic.num.partitions=3",
		"transaction.state.log.num.partitions=3",
		"share.coordinator.state.topic.num.partitions=3",
		"group.initial.rebalance.delay.ms=0",
		"remote.storage.url=s3://" + c.s3.Bucket + "/cluster",
		"remote.storage.s3.endpoint=" + c.s3.Endpoint,
		"remote.storage.encryption.key=" + password,
		"remote.log.manager.task.interval.ms=1000",
		c.login("admin"),
	}
	config := c.writeFile(nodeName(node)+".properties", strings.Join(settings, "\n"))
	c.start(nodeName(node), "admin", "serve", "--config", config, "--shards", "1")
}

func (c *cluster) awaitHealthy() {
	c.await(func() error {
		_, err := c.try("admin", "cluster", "wait", "--healthy", "--nodes", fmt.Sprint(nodeCount),
			"--timeout", "20s")
		return err
	})
}

// loseDisk kills a node and deletes its data.
func (c *cluster) loseDisk(node int) {
	c.kill(nodeName(node))
	suite.NoError(c.t, os.RemoveAll(c.path(nodeName(node))))
}

func (c *cluster) command(user string, args ...string) *exec.Cmd {
	command := exec.Command(c.binary, args...)
	command.Stdin = strings.NewReader(password)
	command.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + c.dir,
		"ODRADEK_BOOTSTRAP=" + strings.Join(c.brokers, ","),
		"ODRADEK_COMMAND_CONFIG=" + c.path(user+".properties"), "AWS_EC2_METADATA_DISABLED=true",
		"AWS_ACCESS_KEY_ID=" + c.s3.AccessKey, "AWS_SECRET_ACCESS_KEY=" + c.s3.SecretKey}
	return command
}

// try runs a command, and returns its stdout.
func (c *cluster) try(user string, args ...string) (string, error) {
	var stderr strings.Builder
	command := c.command(user, args...)
	command.Stderr = &stderr
	stdout, err := command.Output()
	if err != nil {
		err = fmt.Errorf("%q: %w: %s", args, err, &stderr)
	}
	return string(stdout), err
}

// run is try for a command of the super user that must succeed.
func (c *cluster) run(args ...string) string {
	c.t.Helper()
	stdout, err := c.try("admin", args...)
	suite.NoError(c.t, err)
	return stdout
}

// logPath returns the name of a new log among the test's artifacts.
func (c *cluster) logPath(name string) string {
	c.starts++
	return filepath.Join(c.t.ArtifactDir(), fmt.Sprintf("%02d-%s.log", c.starts, name))
}

func (c *cluster) start(name, user string, args ...string) {
	p, err := process.Start(c.command(user, args...), process.Options{LogPath: c.logPath(name)})
	suite.NoError(c.t, err)
	c.t.Cleanup(p.Kill)
	c.processes[name] = p
}

func (c *cluster) stop(name string) {
	suite.NoError(c.t, c.processes[name].Stop(syscall.SIGTERM, timeout))
	delete(c.processes, name)
}

func (c *cluster) kill(name string) {
	c.processes[name].Kill()
	delete(c.processes, name)
}

// await repeats check until it succeeds. No process may exit meanwhile.
func (c *cluster) await(check func() error) {
	c.t.Helper()
	suite.NoError(c.t, wait.For(c.t.Context(), pollInterval, timeout, func() error {
		for name, p := range c.processes {
			if err := p.Err(); err != nil {
				c.t.Fatalf("%s: %v", name, err)
			}
		}
		return check()
	}))
}
