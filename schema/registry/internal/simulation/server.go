package simulation

import (
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"odradek/client/gateway"
	"odradek/schema"
	"odradek/schema/registry/instance"
	"odradek/schema/registry/state"
	"odradek/sim/testbed"
)

// server is a process that runs an instance, and makes up its clients' requests.
type server struct {
	*run
	process  *testbed.Process
	follower *instance.Follower
	writer   *instance.Writer
	finished bool // it has written after the faults, and now only reads
}

// decision is the note of a transaction.
type decision struct {
	topic    topicID
	content  string // the state on which the requests were decided
	changes  []change
	position int // of its result in the history
}

// change is a request that has records.
type change struct {
	request *request
	last    state.Record
}

// read is a snapshot that an instance could have served.
type read struct {
	content, by string
	after       []*decision // the acknowledged writes when it began to catch up
}

func (r *run) serve(p *testbed.Process) error {
	s := &server{run: r, process: p, finished: r.frozen}
	warnings := slog.NewTextHandler(s, &slog.HandlerOptions{Level: slog.LevelWarn})
	config := instance.Config{Timeout: testbed.TransactionTimeout, ReplicationFactor: int16(r.brokers),
		IDTick: time.Hour, // skipped IDs would hide the faults of the other safeguards
		Logger: slog.New(slog.NewMultiHandler(p.Logger.Handler(), warnings))}
	s.follower = instance.NewFollower(p.Gateway, config)
	defer s.follower.Close()
	s.writer = instance.NewWriter(p.Gateway, s.follower, config)
	defer s.writer.Close()
	r.servers = append(r.servers, s)
	var seen *instance.Snapshot
	for p.Gateway.Sleep(r.random.Between(0, 60*time.Millisecond)) == nil {
		err := s.step()
		if err != nil && !gateway.Retriable(err) && !errors.Is(err, gateway.ErrStopped) {
			return err
		}
		if snapshot := s.follower.Snapshot(); snapshot != seen {
			seen = snapshot
			r.reads = append(r.reads, read{content: describe(snapshot.State), by: p.Name})
		}
	}
	return nil
}

func (s *server) step() error {
	switch n := s.below(8); {
	case s.calm && !s.finished:
		s.finished = s.write([]*request{s.register(fmt.Sprint("last", len(s.requests)))})
	case s.finished || n < 2:
		return s.follower.Follow()
	case n == 2:
		return s.readCurrent(s.follower, s.process.Name)
	case n == 3:
		// The writer gets the same snapshot again while the follower's thread waits for a broker.
		snapshot := s.follower.Snapshot()
		return errors.Join(s.writer.Maintain(snapshot), s.writer.Maintain(snapshot))
	default:
		requests := make([]*request, 1+s.below(4))
		for i := range requests {
			requests[i] = s.newRequest()
		}
		s.write(requests)
	}
	return nil
}

func (r *run) readCurrent(follower *instance.Follower, by string) error {
	after := r.acknowledged
	snapshot, err := follower.Current()
	if err == nil {
		r.reads = append(r.reads, read{describe(snapshot.State), by, after})
	}
	return err
}

// write reports whether the requests were decided and committed.
func (s *server) write(requests []*request) bool {
	var d *decision
	var batch []*instance.Request
	for i, r := range requests {
		decide := r.Decide
		r.Decide = func(t *state.State) ([]state.Record, error) {
			if i == 0 {
				d = &decision{topic: s.follower.Snapshot().TopicID(), content: describe(t)}
				s.process.Note = d
			}
			records, err := decide(t)
			if r.changes = len(records) > 0; r.changes {
				d.changes = append(d.changes, change{r, records[len(records)-1]})
			}
			return records, err
		}
		batch = append(batch, &r.Request)
	}
	s.requests = append(s.requests, requests...)
	s.writer.Write(batch)
	s.process.Note = nil
	for _, r := range requests {
		s.respond(r)
	}
	if errors.Is(requests[0].Err, schema.ErrUnavailable) {
		return false
	}
	s.acknowledged = append(s.acknowledged, d)
	return true
}

// respond checks a response. No fault is permanent, so only stopping ends the retries early.
func (s *server) respond(r *request) {
	r.returned = true
	e, failed := errors.AsType[*state.Error](r.Err)
	if !failed {
		if s.reached[r.name]++; r.name == "register" {
			s.observe(r.subject, r.registered.ID, r.registered.Schema)
		}
		return
	}
	s.reached[fmt.Sprint("error.", e.Code)]++
	if e.Code == state.CodeStorage && !strings.Contains(e.Message, gateway.ErrStopped.Error()) {
		s.fail(ruleProgress, "%s has not retried: %v", s.process.Name, e)
	}
}
