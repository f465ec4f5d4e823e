package clients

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

	"odradek/dev/conformance/internal/history"
	"odradek/dev/conformance/internal/tools"
	"odradek/jepsen/process"
)

const (
	// sessionTimeout is the minimum that brokers allow by default. A killed member's partitions have
	// no consumer for this long.
	sessionTimeout = 6 * time.Second
	// heartbeatInterval determines how soon members notice a rebalance.
	heartbeatInterval = 500 * time.Millisecond
	// rebalanceTimeout is long enough for members to rejoin while the machine is busy starting other
	// members.
	rebalanceTimeout = 30 * time.Second
	// stopTimeout is how long a member may take to commit and leave after SIGTERM.
	stopTimeout = 30 * time.Second
	// outputLinesMax is the number of non-event lines kept for error messages.
	outputLinesMax = 20
)

// The values of group.protocol.
const (
	Classic  = "classic"
	Consumer = "consumer"
)

// MemberProgram is a client that can join a group.
type MemberProgram struct {
	Name string
	// Protocols lists the group protocols that the client supports.
	Protocols []string
	// Silent is set if the client does not print its assignments.
	Silent bool
	// DropsRecord is set if SIGTERM can make the client commit a record without printing it, so that
	// the record appears lost. While records are arriving, end such a member with Kill, not Stop.
	DropsRecord bool
	// command returns the command line of a member.
	command func(topic, group, protocol string) []string
	// parse converts a line of output to zero or more events.
	parse func(line string, topic string) []history.Event
	// TransactionCommand is the start of the command line that runs the client's transactional
	// producer, or nil.
	TransactionCommand []string
}

// ignoredOutput matches lines that would not help in an error message: blank lines, kcat's
// end-of-partition notices, the verifiable consumer's other JSON, and the Java client's hint about
// KIP-848.
var ignoredOutput = regexp.MustCompile(`^\s*$|^% Reached end|^{"timestamp"|KIP-848`)

// Member is a running group member.
type Member struct {
	Program *MemberProgram
	Name    string
	process *process.Process
	done    chan struct{} // closed when the process has exited and its output has been read

	lock     sync.Mutex
	recorded history.Member
	output   []string // the last lines that are not events
}

// StartMember starts a member of a group.
func StartMember(p *MemberProgram, name, topic, group, protocol string) (*Member, error) {
	arguments := p.command(topic, group, protocol)
	m := &Member{Program: p, Name: name, done: make(chan struct{}),
		recorded: history.Member{Name: name, Silent: p.Silent, Started: Millis(time.Now())}}
	// Use one pipe for stdout and stderr, so that kcat's lines stay in order.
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

// readOutput parses the member's output until the member exits.
func (m *Member) readOutput(in io.ReadCloser, topic string) {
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
	_ = in.Close() // closing the read end cannot lose data
	<-m.process.Exited()
}

// Kill sends SIGKILL and waits for the member to exit.
func (m *Member) Kill() {
	m.process.Kill()
	<-m.done
}

// Stop sends SIGTERM, on which the member commits and leaves the group, and waits for it to exit.
func (m *Member) Stop() error {
	err := tools.IgnoreExitStatus(m.process.Stop(syscall.SIGTERM, stopTimeout))
	<-m.done
	if err != nil {
		// Append the member's output. err would normally quote it from a log file, but a member has none:
		// readOutput consumes its output.
		return fmt.Errorf("%w%s", err, m.Output())
	}
	return nil
}

// Exited reports whether the member has exited.
func (m *Member) Exited() bool {
	select {
	case <-m.done:
		return true
	default:
		return false
	}
}

// Output returns the last lines of output that are not events.
func (m *Member) Output() string {
	m.lock.Lock()
	defer m.lock.Unlock()
	return tools.Excerpt(strings.Join(m.output, "\n"))
}

// History returns a copy of the member's events so far.
func (m *Member) History() history.Member {
	m.lock.Lock()
	defer m.lock.Unlock()
	recorded := m.recorded
	recorded.Events = slices.Clone(recorded.Events)
	return recorded
}

// Consumed returns the number of records that the member has consumed so far.
func (m *Member) Consumed() int {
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
