package member

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"odradek/cmd/conformance/history"
	"odradek/cmd/conformance/internal/command"
	"odradek/internal/base/process"
)

const (
	// sessionTimeout is the shortest that brokers let members have: what a member that
	// was killed owned is without an owner for that long.
	sessionTimeout = 6 * time.Second
	// heartbeatInterval is how soon members learn of a rebalance.
	heartbeatInterval = 500 * time.Millisecond
	// rebalanceTimeout is how long they may take to come back in one, on a machine that
	// is busy starting others.
	rebalanceTimeout = 30 * time.Second
	// stopTimeout is how long a member may take to commit and leave when it is told to.
	stopTimeout = 30 * time.Second
	// outputLinesMax is how many lines that are no events are kept of a member, for a report.
	outputLinesMax = 20
)

// The protocols of groups, as group.protocol names them.
const (
	Classic  = "classic"
	Consumer = "consumer"
)

// Program is a client that can be a member of a group.
type Program struct {
	Name string
	// Protocols are those that it speaks.
	Protocols []string
	// silent: it does not say what it is assigned.
	Silent bool
	// DropsRecord: told to end, it commits one record more than it prints, and so it is
	// killed instead as long as there are records.
	DropsRecord bool
	// command is what to run to be a member with a protocol.
	command func(topic, group, protocol string) []string
	// parse reads a line that it prints. It may be several events.
	parse func(line string, topic string) []history.Event
	// TransactionCommand is how a command begins that uses the client's transactional producer, or
	// nil.
	TransactionCommand []string
}

// ignoredOutput is what clients print that tells nothing: empty lines, kcat's ends of
// partitions, what the verifiable consumer says beside events, its advertisement.
var ignoredOutput = regexp.MustCompile(`^\s*$|^% Reached end|^{"timestamp"|KIP-848`)

// Process is a process that is in a group.
type Process struct {
	Program *Program
	Name    string
	process *process.Process
	done    chan struct{} // closed when the process has exited and its output has been read

	lock     sync.Mutex
	recorded history.Member
	output   []string // the last lines that are no events
}

// Start runs a client.
func Start(p *Program, name, topic, group, protocol string) (*Process, error) {
	arguments := p.command(topic, group, protocol)
	m := &Process{Program: p, Name: name, done: make(chan struct{}),
		recorded: history.Member{Name: name, Silent: p.Silent, Started: Millis(time.Now())}}
	// One pipe for both, so that kcat's lines stay in order.
	in, out, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer out.Close() // the child has its own descriptor
	c := exec.Command(arguments[0], arguments[1:]...)
	c.Stdout, c.Stderr = out, out
	if m.process, err = process.Start(c, process.Options{Name: name}); err != nil {
		return nil, errors.Join(err, in.Close())
	}
	go m.readOutput(in, topic)
	return m, nil
}

// readOutput reads what the member says until it ends.
func (m *Process) readOutput(in io.ReadCloser, topic string) {
	defer close(m.done)
	lines := bufio.NewScanner(in)
	lines.Buffer(nil, 1<<20)
	for lines.Scan() {
		events := m.Program.parse(lines.Text(), topic)
		m.lock.Lock()
		m.recorded.Events = append(m.recorded.Events, events...)
		if len(events) == 0 && !ignoredOutput.MatchString(lines.Text()) {
			m.output = append(m.output, lines.Text())
			m.output = m.output[max(0, len(m.output)-outputLinesMax):]
		}
		m.lock.Unlock()
	}
	_ = in.Close() // it was read to its end
	<-m.process.Exited()
}

// Kill ends the member as kill -9 does.
func (m *Process) Kill() {
	m.process.Kill()
	<-m.done
}

// Stop sends SIGTERM, on which the member commits and leaves the group, and waits for it to exit.
func (m *Process) Stop() error {
	err := command.IgnoreExitStatus(m.process.Stop(syscall.SIGTERM, stopTimeout))
	<-m.done
	if err != nil {
		// err ends with the process's log, which is empty because readOutput takes the output.
		return fmt.Errorf("%w%s", err, m.Output())
	}
	return nil
}

// Exited reports whether the member has exited.
func (m *Process) Exited() bool {
	select {
	case <-m.done:
		return true
	default:
		return false
	}
}

// Output is the end of what it printed beside events.
func (m *Process) Output() string {
	m.lock.Lock()
	defer m.lock.Unlock()
	return command.Excerpt(strings.Join(m.output, "\n"))
}

// History is a copy of what it told so far.
func (m *Process) History() history.Member {
	m.lock.Lock()
	defer m.lock.Unlock()
	recorded := m.recorded
	recorded.Events = slices.Clone(recorded.Events)
	return recorded
}

// Consumed is how many records it has consumed so far.
func (m *Process) Consumed() int {
	m.lock.Lock()
	defer m.lock.Unlock()
	count := 0
	for _, e := range m.recorded.Events {
		if e.Kind == history.Consumed {
			count++
		}
	}
	return count
}
