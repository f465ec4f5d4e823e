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
	"runtime"
	"strings"
	"syscall"
	"time"

	"odradek/internal/base/loopback"
)

const (
	// readyTimeout limits startup. Startup takes about a second plus journal replay, so a broker that
	// exceeds it has hung.
	readyTimeout = 60 * time.Second
	// readyPoll is the polling interval during startup, and the resolution of the reported times.
	readyPoll = time.Millisecond
	// pingTimeout limits one request to a starting broker.
	pingTimeout = 5 * time.Second
	// logTailBytes is how much of the broker's log an error quotes.
	logTailBytes = 2000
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
	// LosePower, if not nil, is called before the first start after each Kill. It must discard
	// unsynced data from the broker's disk.
	LosePower func() error
	// StartTimeout limits Await. The default is one minute.
	StartTimeout time.Duration

	command *exec.Cmd
	exited  chan error
	// killed is set from a Kill to the next start.
	killed bool
	log    *os.File
	// logStart is the position in the log at which the current process's output begins.
	logStart int64
}

// DataDir returns the broker's log directory.
func (p *Process) DataDir() string { return filepath.Join(p.Dir, "data") }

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
	p.command = exec.Command(p.Binary, arguments...)
	p.command.Stdout, p.command.Stderr = p.log, p.log
	position, err := p.log.Seek(0, io.SeekEnd)
	if err != nil {
		return err
	}
	p.logStart = position
	p.exited = make(chan error, 1)
	started := make(chan error)
	go supervise(p.command, started, p.exited) // until the process exits
	if err := <-started; err != nil {
		p.command = nil
		return fmt.Errorf("start %s: %w", p.Binary, err)
	}
	return nil
}

// supervise runs a command, and reports the results of its start and its exit.
func supervise(c *exec.Cmd, started, exited chan<- error) {
	// For killWithParent, the parent is the thread that starts the process.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	c.SysProcAttr = killWithParent()
	err := c.Start()
	if started <- err; err == nil {
		exited <- c.Wait()
	}
}

// PID returns the broker's process ID, or 0 if it is not running.
func (p *Process) PID() int {
	if p.command == nil {
		return 0
	}
	return p.command.Process.Pid
}

// prepare chooses a port and opens the log, once.
func (p *Process) prepare() (err error) {
	if p.log != nil {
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
	p.log, err = os.Create(filepath.Join(p.Dir, "broker.log"))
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
	timeout := cmp.Or(p.StartTimeout, readyTimeout)
	deadline := time.After(timeout)
	for {
		err := ping(p.Self.Clients)
		if err == nil {
			return nil
		}
		select {
		case ended := <-p.exited:
			p.command = nil
			return fmt.Errorf("the broker exited during startup (%v); its log ends with: %s",
				ended, p.Said())
		case <-deadline:
			return fmt.Errorf("the broker did not respond within %v (%w); its log ends with: %s",
				timeout, err, p.Said())
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(readyPoll):
		}
	}
}

// Kill sends SIGKILL to the broker and waits for it to exit.
func (p *Process) Kill() {
	if p.command == nil {
		return
	}
	// An error means that the process has already exited.
	_ = p.command.Process.Kill()
	<-p.exited
	p.command, p.killed = nil, true
}

// Stop sends SIGTERM to the broker and waits for a clean shutdown.
func (p *Process) Stop(ctx context.Context) error {
	if err := p.command.Process.Signal(syscall.SIGTERM); err != nil {
		return err
	}
	select {
	case err := <-p.exited:
		code := p.command.ProcessState.ExitCode()
		p.command = nil
		if err != nil && code != 128+int(syscall.SIGTERM) { // the JVM's status after SIGTERM
			return fmt.Errorf("the broker did not shut down cleanly (%w); its log ends with: %s",
				err, p.Said())
		}
		return nil
	case <-ctx.Done():
		return fmt.Errorf("wait for the broker to shut down: %w", ctx.Err())
	}
}

// Freeze pauses the broker with SIGSTOP.
func (p *Process) Freeze() error { return p.command.Process.Signal(syscall.SIGSTOP) }

// Thaw resumes the broker with SIGCONT.
func (p *Process) Thaw() error { return p.command.Process.Signal(syscall.SIGCONT) }

// Ended returns an error if the broker has exited unexpectedly. It does not block.
func (p *Process) Ended() error {
	if p.command == nil {
		return nil
	}
	select {
	case err := <-p.exited:
		p.command = nil
		return fmt.Errorf("the broker exited unexpectedly (%v); its log ends with: %s", err, p.Said())
	default:
		return nil
	}
}

// Close kills the broker and closes its log file.
func (p *Process) Close() error {
	p.Kill()
	if p.log == nil {
		return nil
	}
	return p.log.Close()
}

// Said returns the tail of the broker's output.
func (p *Process) Said() string {
	text, err := os.ReadFile(filepath.Join(p.Dir, "broker.log"))
	if err != nil {
		return err.Error()
	}
	if len(text) > logTailBytes {
		text = text[len(text)-logTailBytes:]
	}
	return strings.TrimSpace(string(text))
}

// ping sends an ApiVersions request and waits for the response.
//
//	length 4 | api key 2 (18) | version 2 (0) | correlation id 4 | client id 2 (null)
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
