package process

import (
	"io"
	"os"
	"os/exec"
	"sync"
	"syscall"
	"time"
)

const (
	// pollInterval is the time between two checks for processes that outlive the command.
	pollInterval = 10 * time.Millisecond
	// killTimeout limits the wait for killed processes, which may belong to another user.
	killTimeout = 5 * time.Second
)

// Child is a command together with everything that it starts, so that a shell script or another
// wrapper can be killed, paused and shut down like a single process. Its methods are safe for
// concurrent use.
//
// The command leads a new session. Signals reach its process group and, on Linux, the session's
// other groups, such as the one that timeout(1) creates. They do not reach a daemon that starts a
// session of its own, or a container.
type Child struct {
	leader *Process
	output *childOutput // nil after StartLoggedChild
	// done is closed when all processes have ended, and their output has been written.
	done chan struct{}

	mu sync.Mutex
	// terminating is set from Terminate to Kill.
	terminating bool
	// ended is set once the session's ID may belong to another process.
	ended bool
}

// StartChild starts a command without stdin. It writes the command's stdout and stderr to log, and
// closes log at their end.
func StartChild(command *exec.Cmd, log io.WriteCloser) (*Child, error) {
	reader, writer, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer writer.Close()
	command.Stdout = writer
	command.Stderr = writer
	leader, err := startLeader(command, Options{})
	if err != nil {
		reader.Close()
		return nil, err
	}
	return supervise(leader, readOutput(reader, log)), nil
}

// StartLoggedChild is like StartChild, but appends the output to o.LogPath, which must be set.
func StartLoggedChild(command *exec.Cmd, o Options) (*Child, error) {
	leader, err := startLeader(command, o)
	if err != nil {
		return nil, err
	}
	return supervise(leader, nil), nil
}

func startLeader(command *exec.Cmd, o Options) (*Process, error) {
	command.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	adoptOrphans()
	return Start(command, o)
}

func supervise(leader *Process, out *childOutput) *Child {
	c := &Child{leader: leader, output: out, done: make(chan struct{})}
	dismiss := startGuard(leader.PID())
	go func() {
		c.awaitSession()
		dismiss()
		if out != nil {
			out.finish()
		}
		close(c.done)
	}()
	return c
}

// Leader returns the command's own process.
func (c *Child) Leader() *Process { return c.leader }

// PIDs returns the IDs of the processes. Only Linux lists the descendants.
func (c *Child) PIDs() []int { return membersOf(c.leader.PID()) }

// Kill sends SIGKILL.
func (c *Child) Kill() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.terminating = false
	c.signal(syscall.SIGKILL)
}

// Terminate sends SIGTERM. A wrapper usually exits at once, so the other processes may continue
// their shutdown until Kill.
func (c *Child) Terminate() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.terminating = true
	c.signal(syscall.SIGTERM)
}

// Pause sends SIGSTOP or SIGCONT.
func (c *Child) Pause(paused bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if paused {
		c.signal(syscall.SIGSTOP)
	} else {
		c.signal(syscall.SIGCONT)
	}
}

// Done is closed when all processes have ended.
func (c *Child) Done() <-chan struct{} { return c.done }

// State waits for the command to exit, and returns its status.
func (c *Child) State() *os.ProcessState { return c.leader.State() }

// Tail waits for Done, and returns the end of the output.
func (c *Child) Tail() string {
	<-c.done
	if c.output == nil {
		return c.leader.Log()
	}
	return c.output.lastLines()
}

// signal requires the lock.
func (c *Child) signal(signal syscall.Signal) {
	if c.ended {
		return
	}
	for _, group := range groupsOf(c.leader.PID()) {
		_ = syscall.Kill(-group, signal) // the group may have just ended
	}
}

// awaitSession waits for the command, and then for its descendants. It kills those unless they are
// shutting down.
func (c *Child) awaitSession() {
	<-c.leader.Exited()
	c.mu.Lock()
	defer c.mu.Unlock()
	for waited := time.Duration(0); waited < killTimeout && c.reap(); {
		if !c.terminating {
			c.signal(syscall.SIGKILL)
			waited += pollInterval
		}
		c.mu.Unlock()
		time.Sleep(pollInterval)
		c.mu.Lock()
	}
	c.ended = true
}

// reap collects the adopted processes that have exited, and reports whether any process remains.
func (c *Child) reap() (remains bool) {
	for _, group := range groupsOf(c.leader.PID()) {
		for pid := 1; pid > 0; {
			pid, _ = syscall.Wait4(-group, nil, syscall.WNOHANG, nil)
		}
		if syscall.Kill(-group, 0) == nil {
			remains = true
		}
	}
	return remains
}
