package server

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/conformance/internal/command"
	"odradek/internal/base/loopback"
)

// Broker is a broker in a process of its own: one of this tree, or one that the user
// gave a command for.
type Broker struct {
	// command is the command, with {address}, {port} and {dir} in it.
	command []string
	// Timeout is how long it may take until it answers, and until it has ended.
	Timeout time.Duration
	Dir     string
	Address string
	process *exec.Cmd
	log     *os.File
}

const (
	// DefaultTimeout is how long a broker of this tree may take until it answers.
	DefaultTimeout = 20 * time.Second
	// TimeoutFactor is how many times as long a broker that the user gave a command for
	// may take, and a case with it: Kafka starts a Java machine for each restart.
	TimeoutFactor = 5
)

// OdradekCommand is the command of a broker of this tree.
func OdradekCommand(binary string) []string {
	return []string{binary, "serve", "--listeners", "PLAINTEXT://{address}",
		"--log.dirs", "{dir}/data"}
}

// StartCommand starts a broker that the user gave a command for.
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

// New allocates an address and creates dir/broker.log. It does not start the broker.
func New(serve []string, dir string) (*Broker, error) {
	address, err := loopback.FreeAddress()
	if err != nil {
		return nil, err
	}
	b := &Broker{command: serve, Timeout: DefaultTimeout, Dir: dir, Address: address}
	b.log, err = os.Create(filepath.Join(dir, "broker.log"))
	return b, err
}

// Start runs the broker and waits until it answers.
func (b *Broker) Start(ctx context.Context) error {
	_, port, err := net.SplitHostPort(b.Address)
	if err != nil {
		return err
	}
	var command []string
	for _, word := range b.command {
		command = append(command, strings.NewReplacer("{address}", b.Address, "{port}", port,
			"{dir}", b.Dir).Replace(word))
	}
	b.process = exec.Command(command[0], command[1:]...)
	b.process.Stdout, b.process.Stderr = b.log, b.log
	if err := b.process.Start(); err != nil {
		return err
	}
	client, err := kgo.NewClient(kgo.SeedBrokers(b.Address), kgo.DisableClientMetrics())
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(ctx, b.Timeout)
	defer cancel()
	for {
		if err = client.Ping(ctx); err == nil {
			return nil
		}
		select {
		case <-ctx.Done():
			b.Kill()
			return fmt.Errorf("the broker does not respond: %w; output: %s", err, b.Output())
		case <-time.After(50 * time.Millisecond):
		}
	}
}

// Output is the end of what the broker printed.
func (b *Broker) Output() string {
	text, err := os.ReadFile(b.log.Name())
	if err != nil {
		return err.Error()
	}
	return command.Excerpt(string(text))
}

// Kill ends the broker as kill -9 does.
func (b *Broker) Kill() {
	if b.process == nil || b.process.Process == nil {
		return
	}
	// Errors mean that it has ended already, which is what is wanted.
	_ = b.process.Process.Kill()
	_ = b.process.Wait()
	b.process = nil
}

// Close closes the log file. The broker cannot be started afterwards.
func (b *Broker) Close() error { return b.log.Close() }

// StopJVM is stop for a broker that ends with a status of its own when it is asked to, as a
// Java machine does.
func (b *Broker) StopJVM() error {
	err := b.Stop()
	var status *exec.ExitError
	if errors.As(err, &status) {
		b.process = nil
		return nil
	}
	return err
}

// Stop asks the broker to end, as Ctrl-C does.
func (b *Broker) Stop() error {
	if err := b.process.Process.Signal(syscall.SIGINT); err != nil {
		return err
	}
	done := make(chan error, 1)
	go func() { done <- b.process.Wait() }()
	select {
	case err := <-done:
		b.process = nil
		if err != nil {
			return fmt.Errorf("the process exited with %w; output: %s", err, b.Output())
		}
		return nil
	case <-time.After(b.Timeout):
		b.Kill()
		return errors.New("the process did not exit")
	}
}

// ResidentBytes returns the broker's resident memory in bytes, or 0 for an external broker or
// without Linux's /proc.
func (b *Broker) ResidentBytes() (int64, error) {
	if b == nil || b.process == nil || runtime.GOOS != "linux" {
		return 0, nil
	}
	text, err := os.ReadFile(filepath.Join("/proc", strconv.Itoa(b.process.Process.Pid), "statm"))
	if err != nil {
		return 0, fmt.Errorf("the broker exited: %w; output: %s", err, b.Output())
	}
	fields := bytes.Fields(text) // size resident shared ...
	if len(fields) < 2 {
		return 0, fmt.Errorf("statm is %q", text)
	}
	pages, err := strconv.ParseInt(string(fields[1]), 10, 64)
	return pages * int64(os.Getpagesize()), err
}

// ClusterSettings are the nodes': three replicas of everything, and groups that form at once.
func ClusterSettings() []string {
	return []string{"--default.replication.factor", "3", "--min.insync.replicas", "2",
		"--offsets.topic.replication.factor", "3", "--offsets.topic.num.partitions", "3",
		"--transaction.state.log.replication.factor", "3",
		"--transaction.state.log.num.partitions", "3",
		"--group.min.session.timeout.ms", "1000", "--group.initial.rebalance.delay.ms", "0"}
}
