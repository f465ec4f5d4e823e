package simulation

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"odradek/internal/gateway"
	"odradek/internal/registry/instance"
	"odradek/internal/registry/state"
	"odradek/internal/schema"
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

// request is a client's request and its fate.
type request struct {
	instance.Request
	name     string
	version  state.Version // the response to a registration
	changes  bool          // the last decision had records
	returned bool
	commits  int // the committed transactions that have its records
}

// decision is the note of a transaction.
type decision struct {
	topic   topicID
	changes []*request
}

func (r *run) serve(p *testbed.Process) error {
	config := instance.Config{Timeout: testbed.TransactionTimeout, Logger: p.Logger,
		ReplicationFactor: int16(r.brokers)}
	s := &server{run: r, process: p, finished: r.frozen,
		follower: instance.NewFollower(p.Gateway, config)}
	defer s.follower.Close()
	s.writer = instance.NewWriter(p.Gateway, s.follower, config)
	defer s.writer.Close()
	r.servers = append(r.servers, s)
	for p.Gateway.Sleep(r.random.Between(0, 60*time.Millisecond)) == nil {
		err := s.step()
		if err != nil && !gateway.Retriable(err) && !errors.Is(err, gateway.ErrStopped) {
			return err
		}
		if snapshot := s.follower.Snapshot(); snapshot != nil && !s.finished {
			for _, v := range snapshot.State.Schemas(everything()) {
				r.observe(v.Subject, v.ID, v.Text)
			}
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
		return s.catchUp()
	case n == 3:
		_ = s.writer.Maintain(s.follower.Snapshot())
	default:
		requests := make([]*request, 1+s.below(4))
		for i := range requests {
			requests[i] = s.newRequest()
		}
		s.write(requests)
	}
	return nil
}

// catchUp checks freshness only on a single broker, because a deposed leader lists stale offsets.
func (s *server) catchUp() error {
	var id topicID
	if before := s.follower.Snapshot(); before != nil {
		id = before.TopicID()
	}
	acknowledged := s.acknowledged[id]
	after, err := s.follower.CatchUp(instance.Offsets{})
	if err == nil && s.brokers == 1 && after.TopicID() == id &&
		after.State.HighestID(schema.DefaultContext) < acknowledged {
		s.fail(ruleFresh, "%s has caught up, but lacks ID %d", s.process.Name, acknowledged)
	}
	return err
}

func (s *server) newRequest() *request {
	subject := choose(s.run, "a", "a", "b", "c", ":.other:a")
	permanent, version := s.random.OneIn(2), choose(s.run, schema.Latest, 1, 2, 3)
	level := choose(s.run, state.Backward, state.Forward, state.FullTransitive, state.None)
	r := &request{}
	switch s.below(10) {
	case 0, 1:
		r.name, r.Decide = "delete-version", func(t *state.State) ([]state.Record, error) {
			_, records, err := t.DeleteVersion(subject, version, permanent)
			return records, err
		}
	case 2, 3:
		r.name, r.Decide = "delete-subject", func(t *state.State) ([]state.Record, error) {
			_, records, err := t.DeleteSubject(subject, permanent)
			return records, err
		}
	case 4:
		r.name, r.Decide = "set-level", func(t *state.State) ([]state.Record, error) {
			return t.SetConfig(subject, state.Config{"compatibilityLevel": fmt.Appendf(nil, "%q", level)})
		}
	default:
		return s.register(subject)
	}
	return r
}

func (s *server) register(subject string) *request {
	text := schemaText(choose(s.run, "int", "int", "long", "string"), s.below(8))
	r := &request{name: "register"}
	r.Decide = func(t *state.State) (records []state.Record, err error) {
		r.version, records, err = t.Register(
			state.Registration{Subject: subject, Definition: schema.Definition{Text: text}})
		return records, err
	}
	return r
}

// write reports whether all requests have succeeded.
func (s *server) write(requests []*request) bool {
	var d *decision
	var batch []*instance.Request
	for i, r := range requests {
		decide := r.Decide
		r.Decide = func(t *state.State) ([]state.Record, error) {
			if i == 0 {
				d = &decision{topic: s.follower.Snapshot().TopicID()}
				s.process.Note = d
			}
			records, err := decide(t)
			if r.changes = len(records) > 0; r.changes {
				d.changes = append(d.changes, r)
			}
			return records, err
		}
		batch = append(batch, &r.Request)
	}
	s.requests = append(s.requests, requests...)
	s.writer.Write(batch)
	s.process.Note = nil
	succeeded := true
	for _, r := range requests {
		r.returned, succeeded = true, succeeded && r.Err == nil
		if e, failed := errors.AsType[*state.Error](r.Err); failed {
			s.reached[fmt.Sprint("error.", e.Code)]++
			continue
		}
		s.reached[r.name]++
		if v := r.version; v.ID > 0 {
			if s.observe(v.Subject, v.ID, v.Text); !strings.HasPrefix(v.Subject, ":") {
				s.acknowledged[d.topic] = max(s.acknowledged[d.topic], v.ID)
			}
		}
	}
	return succeeded
}
