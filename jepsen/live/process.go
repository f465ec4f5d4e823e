package live

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

const (
	// readyWithin is how long a broker may take until it answers. A start is a
	// second and the replay of a journal; more than this is a broker that hangs.
	readyWithin = 60 * time.Second
	// readyPoll is how often a starting broker is asked: it bounds the error of
	// the times that are reported.
	readyPoll = time.Millisecond
	// answerWithin bounds one question to a starting broker.
	answerWithin = 5 * time.Second
	// saidBytesMax is how much of the broker's last words an error quotes.
	saidBytesMax = 2000
)

// Process is a broker in a process of its own, on a port of the loopback. It is
// started and killed any number of times; its data stay.
type Process struct {
	// Binary is the odradek to run.
	Binary string
	// Dir gets the data directory, data, and what the broker prints, broker.log. It is made
	// when it is not there.
	Dir string
	// Self says where the broker listens; a free port is taken where it says nothing. Cluster are
	// the members of its cluster, none if it is alone.
	Self    Member
	Cluster []Member
	// Settings are further arguments of serve.
	Settings []string
	// LosePower, when not nil, is called before each start after a Kill: it takes from the
	// broker's disk what was not synced.
	LosePower func() error

	command *exec.Cmd
	exited  chan error
	// killed is set from a Kill to the next start.
	killed bool
	log    *os.File
	// began is where the present broker's words begin in the log.
	began int64
}

// DataDir is the broker's log directory.
func (p *Process) DataDir() string { return filepath.Join(p.Dir, "data") }

// Launch runs the broker without waiting until it answers.
func (p *Process) Launch() error {
	if err := p.prepare(); err != nil {
		return err
	}
	if p.killed && p.LosePower != nil {
		if err := p.LosePower(); err != nil {
			return fmt.Errorf("lose power: %w", err)
		}
	}
	p.killed = false
	arguments := append([]string{"serve", "--log.dirs", p.DataDir()},
		p.Self.Arguments(p.Cluster...)...)
	p.command = exec.Command(p.Binary, append(arguments, p.Settings...)...)
	p.command.Stdout, p.command.Stderr = p.log, p.log
	said, err := p.log.Seek(0, io.SeekEnd)
	if err != nil {
		return err
	}
	p.began = said
	if err := p.command.Start(); err != nil {
		return fmt.Errorf("start %s: %w", p.Binary, err)
	}
	p.exited = make(chan error, 1)
	go func(c *exec.Cmd, exited chan<- error) { exited <- c.Wait() }(p.command, p.exited)
	return nil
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
		if p.Self.Clients, err = freeAddress(); err != nil {
			return err
		}
	}
	if err := os.MkdirAll(p.Dir, 0o755); err != nil {
		return err
	}
	p.log, err = os.Create(filepath.Join(p.Dir, "broker.log"))
	return err
}

// freeAddress is a port of the loopback that is free now, and nearly surely still a moment later.
func freeAddress() (string, error) {
	free, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "", err
	}
	return free.Addr().String(), free.Close()
}

// Start runs the broker and waits until it answers; it tells how long that took.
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

// Await waits until a broker that was launched answers.
func (p *Process) Await(ctx context.Context) error {
	deadline := time.After(readyWithin)
	for {
		err := answers(p.Self.Clients)
		if err == nil {
			return nil
		}
		select {
		case ended := <-p.exited:
			p.command = nil
			return fmt.Errorf("the broker ended (%v) and said: %s", ended, p.Said())
		case <-deadline:
			return fmt.Errorf("the broker does not answer after %v (%w) and said: %s",
				readyWithin, err, p.Said())
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(readyPoll):
		}
	}
}

// Kill ends the broker as kill -9 does, and returns when it is gone.
func (p *Process) Kill() {
	if p.command == nil {
		return
	}
	// An error means that it has ended already, which is what is wanted.
	_ = p.command.Process.Kill()
	<-p.exited
	p.command, p.killed = nil, true
}

// Stop ends the broker in order, and returns when it has ended.
func (p *Process) Stop(ctx context.Context) error {
	if err := p.command.Process.Signal(syscall.SIGTERM); err != nil {
		return err
	}
	select {
	case err := <-p.exited:
		code := p.command.ProcessState.ExitCode()
		p.command = nil
		if err != nil && code != 128+int(syscall.SIGTERM) { // as Java ends in order
			return fmt.Errorf("the broker did not stop in order (%w) and said: %s", err, p.Said())
		}
		return nil
	case <-ctx.Done():
		return fmt.Errorf("a broker that is stopped goes on: %w", ctx.Err())
	}
}

// Freeze has the broker stand still until Thaw.
func (p *Process) Freeze() error { return p.command.Process.Signal(syscall.SIGSTOP) }

// Thaw has the broker go on.
func (p *Process) Thaw() error { return p.command.Process.Signal(syscall.SIGCONT) }

// Ended tells, without waiting, whether the broker ended by itself, and why.
func (p *Process) Ended() error {
	if p.command == nil {
		return nil
	}
	select {
	case err := <-p.exited:
		p.command = nil
		return fmt.Errorf("the broker ended by itself (%v) and said: %s", err, p.Said())
	default:
		return nil
	}
}

// Close kills the broker and lets go of its log.
func (p *Process) Close() error {
	p.Kill()
	if p.log == nil {
		return nil
	}
	return p.log.Close()
}

// Said is the end of what the broker printed.
func (p *Process) Said() string {
	text, err := os.ReadFile(filepath.Join(p.Dir, "broker.log"))
	if err != nil {
		return err.Error()
	}
	if len(text) > saidBytesMax {
		text = text[len(text)-saidBytesMax:]
	}
	return strings.TrimSpace(string(text))
}

// answers asks a broker for its API versions.
//
//	length 4 | api key 2 (18) | version 2 (0) | correlation id 4 | client id 2 (null)
func answers(address string) error {
	c, err := net.DialTimeout("tcp", address, answerWithin)
	if err != nil {
		return err
	}
	defer c.Close()
	if err := c.SetDeadline(time.Now().Add(answerWithin)); err != nil {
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
		return errors.New("the answer has another request's correlation id")
	}
	return nil
}
