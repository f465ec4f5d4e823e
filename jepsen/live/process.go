package live

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	"odradek/jepsen/process"
	"odradek/jepsen/testserver"
	"odradek/netio/loopback"
)

const (
	// readyTimeout limits startup. Startup takes about a second plus journal replay, so a broker that
	// exceeds it has hung.
	readyTimeout = 60 * time.Second
	// readyPoll is the polling interval during startup, and the resolution of the reported times.
	readyPoll = time.Millisecond
	// pingTimeout limits one request to a starting broker.
	pingTimeout = 5 * time.Second
)

// Process is a broker process that listens on loopback. It can be started and killed repeatedly,
// and keeps its data.
type Process struct {
	// Binary is the path of the odradek executable.
	Binary string
	// Dir holds the data directory (data) and the broker's output (broker.log). It is created if
	// necessary.
	Dir string
	// Self holds the broker's addresses; an empty client address selects a free port. Cluster lists
	// all members, and is empty for a single node.
	Self    Member
	Cluster []Member
	// Settings are additional arguments for odradek serve.
	Settings []string
	// Arguments, if not nil, replaces all arguments of Binary, which may then be any broker.
	Arguments []string
	// Environment holds additional environment variables, each as NAME=VALUE.
	Environment []string
	// LosePower, if not nil, is called before the first start after each Kill. It must discard
	// unsynced data from the broker's disk.
	LosePower func() error
	// StartTimeout limits Await. The default is one minute.
	StartTimeout time.Duration

	// external is Kill.External. Such a broker runs in a session, which child leads.
	external bool
	session  *process.Child
	// distribution, if not nil, runs instead of Binary.
	distribution *testserver.KafkaDistribution
	// child is nil while the broker is not running.
	child *process.Process
	// killed is set by Kill and cleared by the next Launch.
	killed bool
	// prepared is set once the port has been chosen and the log created.
	prepared bool
	// logStart is the position in the log at which the current process's output begins.
	logStart int64
}

// DataDir returns the broker's log directory.
func (p *Process) DataDir() string { return filepath.Join(p.Dir, "data") }

func (p *Process) logPath() string { return filepath.Join(p.Dir, "broker.log") }

func (p *Process) name() string { return fmt.Sprint("broker-", p.Self.ID) }

func (p *Process) options() process.Options {
	return process.Options{Name: "the broker", LogPath: p.logPath()}
}

// Launch starts the broker without waiting for it to respond.
func (p *Process) Launch() error {
	if err := p.prepare(); err != nil {
		return err
	}
	if p.killed && p.LosePower != nil {
		if err := p.LosePower(); err != nil {
			return fmt.Errorf("simulate a power loss: %w", err)
		}
	}
	p.killed = false
	arguments := append([]string{"serve", "--log.dirs", p.DataDir()},
		p.Self.Arguments(p.Cluster...)...)
	if arguments = append(arguments, p.Settings...); p.Arguments != nil {
		arguments = p.Arguments
	}
	log, err := os.Stat(p.logPath())
	if err != nil {
		return err
	}
	p.logStart = log.Size()
	command := exec.Command(p.Binary, arguments...)
	command.Env = append(os.Environ(), p.Environment...)
	if len(p.Cluster) == 0 && p.Self.Peers != "" {
		// A single Apache Kafka node still needs a controller listener; see apache-kafka.sh.
		command.Env = append(command.Env, "STANDALONE_CONTROLLER="+p.Self.Peers)
	}
	if p.external {
		return p.launchExternal(command)
	}
	p.child, err = process.Start(command, p.options())
	return err
}

// PID returns the broker's process ID, or 0 if it is not running.
func (p *Process) PID() int {
	if p.child == nil {
		return 0
	}
	return p.child.PID()
}

// prepare chooses a port and creates the log, once.
func (p *Process) prepare() (err error) {
	if p.prepared {
		return nil
	}
	if p.Self.ID == 0 {
		p.Self.ID = 1
	}
	if p.Self.Clients == "" {
		if p.Self.Clients, err = loopback.FreeAddress(); err != nil {
			return err
		}
	}
	if err := os.MkdirAll(p.Dir, 0o755); err != nil {
		return err
	}
	err = os.WriteFile(p.logPath(), nil, 0o666)
	p.prepared = err == nil
	return err
}

// Start launches the broker, waits until it responds, and returns the elapsed time.
func (p *Process) Start(ctx context.Context) (time.Duration, error) {
	began := time.Now()
	if err := p.Launch(); err != nil {
		return 0, err
	}
	if err := p.Await(ctx); err != nil {
		return 0, err
	}
	return time.Since(began), nil
}

// Await waits until a launched broker responds.
func (p *Process) Await(ctx context.Context) error {
	if p.child == nil {
		return errors.New("the broker is not running")
	}
	interval := readyPoll
	if p.distribution != nil {
		interval = foreignPace
	}
	err := p.child.Await(ctx, interval, cmp.Or(p.StartTimeout, readyTimeout),
		func(context.Context) error { return ping(p.Self.Clients) })
	if errors.Is(err, process.ErrExited) {
		p.child = nil
	}
	return err
}

// Kill sends SIGKILL to the broker and waits for it to exit.
func (p *Process) Kill() {
	if p.session != nil {
		p.session.Kill()
		<-p.session.Done()
	}
	if p.child != nil {
		p.child.Kill()
		p.child, p.killed = nil, true
	}
}

// Stop sends SIGTERM to the broker and waits for a clean shutdown.
func (p *Process) Stop(ctx context.Context) error {
	if p.external {
		return p.stopExternal(ctx)
	}
	if err := p.child.Signal(syscall.SIGTERM); err != nil {
		return err
	}
	select {
	case <-p.child.Exited():
		state := p.child.State()
		p.child = nil
		// The broker may be Apache Kafka, whose JVM exits with 128+SIGTERM after a clean shutdown.
		if !state.Success() && state.ExitCode() != 128+int(syscall.SIGTERM) {
			return fmt.Errorf("the broker did not shut down cleanly (%w); its log ends with: %s",
				&exec.ExitError{ProcessState: state}, p.OutputTail())
		}
		return nil
	case <-ctx.Done():
		return fmt.Errorf("wait for the broker to shut down: %w", ctx.Err())
	}
}

// Freeze pauses the broker with SIGSTOP.
func (p *Process) Freeze() error { return p.pause(syscall.SIGSTOP) }

// Thaw resumes the broker with SIGCONT.
func (p *Process) Thaw() error { return p.pause(syscall.SIGCONT) }

func (p *Process) pause(signal syscall.Signal) error {
	if p.session != nil {
		p.session.Pause(signal == syscall.SIGSTOP)
	}
	return p.child.Signal(signal)
}

// Ended returns an error if the broker has exited unexpectedly. It does not block.
func (p *Process) Ended() error {
	if p.child == nil {
		return nil
	}
	err := p.child.Err()
	if err != nil {
		p.child = nil
	}
	return err
}

// Close kills the broker. It always returns nil.
func (p *Process) Close() error {
	p.Kill()
	return nil
}

// OutputTail returns the tail of the broker's output.
func (p *Process) OutputTail() string { return process.Tail(p.logPath()) }

// ping sends an ApiVersions request and waits for the response.
//
//	length int32 | API key int16 = 18 | version int16 = 0 | correlation ID int32 | null client ID
func ping(address string) error {
	c, err := net.DialTimeout("tcp", address, pingTimeout)
	if err != nil {
		return err
	}
	defer c.Close()
	if err := c.SetDeadline(time.Now().Add(pingTimeout)); err != nil {
		return err
	}
	request := []byte{0, 0, 0, 10, 0, 18, 0, 0, 0, 0, 0, 7, 0xff, 0xff}
	if _, err := c.Write(request); err != nil {
		return err
	}
	var head [8]byte
	if _, err := io.ReadFull(c, head[:]); err != nil {
		return err
	}
	if binary.BigEndian.Uint32(head[4:]) != 7 {
		return errors.New("the ApiVersions response has the wrong correlation ID")
	}
	return nil
}
