package server

import (
	"cmp"
	"context"
	"net"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/conformance/internal/tools"
	"odradek/jepsen/process"
	"odradek/netio/loopback"
)

// Broker is a broker that runs in a child process.
type Broker struct {
	// command may contain the placeholders {address}, {port} and {dir}.
	command []string
	// Timeout limits startup and shutdown.
	Timeout time.Duration
	Dir     string
	Address string
	logPath string
	process *process.Process // nil while the broker is stopped
}

const (
	// DefaultTimeout is the Timeout for Odradek.
	DefaultTimeout = time.Minute
	// TimeoutFactor scales the broker and case timeouts for brokers other than Odradek, because each
	// restart of Kafka starts a JVM.
	TimeoutFactor = 5
)

// OdradekCommand returns the command that runs Odradek as a single node.
func OdradekCommand(binary string) []string {
	return []string{binary, "serve", "--listeners", "PLAINTEXT://{address}",
		"--log.dirs", "{dir}/data"}
}

// StartCommand starts a broker with an arbitrary command, and multiplies its Timeout by
// TimeoutFactor.
func StartCommand(ctx context.Context, serve []string, dir string) (*Broker, error) {
	b, err := New(serve, dir)
	if err != nil {
		return nil, err
	}
	b.Timeout *= TimeoutFactor
	return b, b.Start(ctx)
}

// StartOdradek starts Odradek with its data and its log in dir.
func StartOdradek(ctx context.Context, binary, dir string) (*Broker, error) {
	b, err := New(OdradekCommand(binary), dir)
	if err != nil {
		return nil, err
	}
	return b, b.Start(ctx)
}

// New allocates an address for a broker that logs to dir/broker.log. It does not start it.
func New(serve []string, dir string) (*Broker, error) {
	address, err := loopback.FreeAddress()
	if err != nil {
		return nil, err
	}
	return &Broker{command: serve, Timeout: DefaultTimeout, Dir: dir, Address: address,
		logPath: filepath.Join(dir, "broker.log")}, nil
}

// Start starts the broker and waits until it responds.
func (b *Broker) Start(ctx context.Context) error {
	_, port, err := net.SplitHostPort(b.Address)
	if err != nil {
		return err
	}
	replacer := strings.NewReplacer("{address}", b.Address, "{port}", port, "{dir}", b.Dir)
	var words []string
	for _, word := range b.command {
		words = append(words, replacer.Replace(word))
	}
	client, err := kgo.NewClient(kgo.SeedBrokers(b.Address), kgo.DisableClientMetrics())
	if err != nil {
		return err
	}
	defer client.Close()
	b.process, err = process.Start(exec.Command(words[0], words[1:]...),
		process.Options{Name: "the broker", LogPath: b.logPath})
	if err == nil {
		err = b.process.Await(ctx, 50*time.Millisecond, b.Timeout, client.Ping)
	}
	if err != nil {
		b.Kill()
	}
	return err
}

// Output returns the last lines of the log.
func (b *Broker) Output() string { return tools.Excerpt(process.Tail(b.logPath)) }

// Kill sends SIGKILL and waits for the broker to exit. It does nothing to a stopped broker.
func (b *Broker) Kill() {
	b.process.Kill()
	b.process = nil
}

// Stop sends SIGINT and waits for the broker to exit with status 0.
func (b *Broker) Stop() error {
	err := b.process.Stop(syscall.SIGINT, b.Timeout)
	b.process = nil
	return err
}

// StopJVM is like Stop, but for Apache Kafka. It accepts any exit status, because a JVM exits with
// 128 plus the signal number even after a clean shutdown.
func (b *Broker) StopJVM() error { return tools.IgnoreExitStatus(b.Stop()) }

// ResidentBytes returns the broker's resident memory in bytes, or 0 for an external broker or
// without Linux's /proc.
func (b *Broker) ResidentBytes() (int64, error) {
	if b == nil || b.process == nil || runtime.GOOS != "linux" {
		return 0, nil
	}
	memory, err := process.ReadMemory(b.process.PID())
	return memory.Resident, cmp.Or(b.process.Err(), err)
}

// ClusterSettings returns the flags for a three-node cluster that replicates every topic three
// times and forms groups without delay.
func ClusterSettings() []string {
	return []string{"--default.replication.factor", "3", "--min.insync.replicas", "2",
		"--offsets.topic.replication.factor", "3", "--offsets.topic.num.partitions", "3",
		"--transaction.state.log.replication.factor", "3",
		"--transaction.state.log.num.partitions", "3",
		"--group.min.session.timeout.ms", "1000", "--group.initial.rebalance.delay.ms", "0"}
}
