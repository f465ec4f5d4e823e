package group_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator"
	"odradek/core/coordinator/group"
	"odradek/core/coordinator/group/consumer"
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"
	"odradek/dev/testkit/script"
)

// TestScripts runs the scripts in testdata. The output lines are:
//
//	log:    a record that was written
//	answer: a response to this step's request or to a pending request
//	next:   the time until the coordinator's next deadline, if it changed
//
// A command is "CLIENT: REQUEST ..." (see parse), or one of:
//
//	settings NAME=VALUE ...     initial-delay, max-size, metadata, retention-minutes,
//	                            interval (assignment interval, ms), consumers (maximum group size),
//	                            migration (0 to 3: disabled, upgrade, downgrade, both),
//	                            record (batch size limit, bytes)
//	topic NAME PARTITIONS       create or resize a topic
//	drop NAME                   delete a topic without notifying the coordinator
//	hear NAME                   notify the coordinator of the deletion
//	miss                        never notify the coordinator of the deletions so far
//	advance MS                  advance the clock, firing timers on the way
//	clean-up                    delete expired offsets and unused groups
//	open PRODUCER GROUP T/P:N   commit an offset in the producer's open transaction;
//	                            "no-topic-id" stores it without one
//	end PRODUCER commit|abort   end the producer's transaction
//	restart                     load a new coordinator from the log
//	compact, compact all        compact the log; "all" also drops tombstones
//	refuse CODE                 fail pending requests, and new ones until the restart
//
// A member's label is its client ID (or instance ID) followed by a counter: a1, a2.
func TestScripts(t *testing.T) {
	format := script.Format{Prefixes: []string{"log:", "answer:", "next:"}}
	script.Run(t, "testdata/*.txt", format, func(t *testing.T, commands script.Commands) {
		s := &scenario{world: newWorld(), ids: newLabels(), next: kafka.Never}
		s.reloads = true
		for s.command = range commands {
			s.step(t)
		}
	})
}

// scenario is the state of a running script.
type scenario struct {
	*world
	ids  *labels
	next kafka.Instant
	// rejectCode is the error code for all requests while no coordinator is loaded. Otherwise it is
	// None.
	rejectCode kafka.ErrorCode
	// command is the one being executed.
	command *script.Command
}

// step executes the current command.
func (s *scenario) step(t *testing.T) {
	t.Helper()
	if client, ok := strings.CutSuffix(s.command.Name, ":"); ok {
		from, q := coordinator.Client{ID: client, Host: "/" + client}, s.parse(s.command)
		if s.rejectCode == kafka.None {
			_, d := s.send(t, from, q)
			s.applyDecision(t, d)
		} else {
			s.receive(t, from, q)
			s.rejectPending(t)
		}
	} else {
		s.runEvent(t, s.command)
	}
	s.verify()
	if next := s.coordinator.NextDeadline(); next != s.next {
		s.next = next
		if next == kafka.Never {
			s.command.Printf("next:   never")
		} else {
			s.command.Printf("next:   in %d ms", next.Since(s.now).Milliseconds())
		}
	}
}

// applyDecision writes the records and prints them and the responses.
func (s *scenario) applyDecision(t *testing.T, d coordinator.Decision) {
	t.Helper()
	requests := map[coordinator.Ticket]kmsg.Request{}
	for _, a := range d.Responses {
		requests[a.Ticket] = s.inFlight[a.Ticket]
	}
	records, responses := s.write(t, d)
	for _, r := range records {
		s.command.Printf("log:    %s", s.formatRecord(t, r))
	}
	for _, a := range responses {
		for _, words := range s.formatResponse(t, requests[a.Ticket], a.Response) {
			s.command.Printf("answer: #%d %s", a.Ticket, words)
		}
	}
}

// runEvent runs a step that is not a request.
func (s *scenario) runEvent(t *testing.T, c *script.Command) {
	t.Helper()
	switch c.Name {
	case "settings":
		for name, value := range c.Options() {
			s.set(t, name, int32(c.ParseInt(value)))
		}
	case "topic":
		s.topics.create(c.Arg(0), int32(c.Int(1)))
	case "drop":
		s.topics.drop(c.Arg(0))
	case "hear":
		deleted := group.Deletion{Topics: c.Rest()}
		for more := true; more; {
			d := s.coordinator.TopicsDeleted(s.moment(), &deleted)
			more = d.More
			s.applyDecision(t, d)
		}
		if !deleted.Waits {
			s.topics.endDeletions()
		}
	case "miss":
		s.topics.endDeletions()
	case "advance":
		end := s.now.Plus(time.Duration(c.Int(0)) * time.Millisecond)
		for next := s.coordinator.NextDeadline(); next <= end; next = s.coordinator.NextDeadline() {
			s.pass(max(next.Since(s.now), 0))
			s.applyDecision(t, s.coordinator.Expire(s.moment()))
		}
		s.pass(end.Since(s.now))
	case "clean-up":
		for more := true; more; {
			d := s.coordinator.CleanUp(s.moment())
			more = d.More
			s.applyDecision(t, d)
		}
	case "open":
		s.commitOpen(c)
	case "end":
		s.writeMarker(kafka.ProducerID(c.Int(0)), c.Arg(1) == "commit")
	case "restart":
		s.rejectCode = kafka.None
		s.restart()
	case "compact":
		s.log = s.log.Compacted(s.log.Len(), c.Has("all"))
	case "refuse":
		s.reject(t, c.Arg(0))
	default:
		c.Fatalf("unknown command")
	}
}

// reject simulates an unloaded coordinator, which fails all requests with code.
func (s *scenario) reject(t *testing.T, code string) {
	s.rejectCode = kafka.ErrNotCoordinator
	if code != s.rejectCode.String() {
		s.rejectCode = kafka.ErrCoordinatorLoadInProgress
	}
	if code != s.rejectCode.String() {
		t.Fatalf("nobody is refused with %s", code)
	}
	s.rejectPending(t)
}

func (s *scenario) rejectPending(t *testing.T) {
	var d coordinator.Decision
	for _, ticket := range slices.Sorted(maps.Keys(s.inFlight)) {
		d.Respond(ticket, group.Reject(s.inFlight[ticket], s.rejectCode))
	}
	s.applyDecision(t, d)
}

// commitOpen appends a transactional offset commit, as TxnOffsetCommit would.
func (s *scenario) commitOpen(c *script.Command) {
	place, offset, _ := strings.Cut(c.Arg(2), ":")
	topic, partition, _ := strings.Cut(place, "/")
	r := &record.OffsetCommit{Group: c.Arg(1), Topic: topic,
		Partition: kafka.Partition(c.ParseInt(partition)), Value: &record.OffsetCommitValue{
			Offset: kafka.Offset(c.ParseInt(offset)), LeaderEpoch: kafka.NoLeaderEpoch,
			CommitTimestamp: s.wall, ExpireTimestamp: kafka.NoTimestamp}}
	if !c.Has("no-topic-id") {
		r.Value.TopicID, _ = s.topics.TopicID(topic)
	}
	s.store(coordinator.Decision{Records: []record.Record{r},
		Producer: &coordinator.Producer{ID: kafka.ProducerID(c.Int(0))}})
}

func (s *scenario) set(t *testing.T, name string, value int32) {
	switch name {
	case "initial-delay":
		s.settings.Classic.GroupInitialRebalanceDelayMs = value
	case "record":
		s.batchBytesMax = int(value)
	case "max-size":
		s.settings.Classic.GroupMaxSize = value
	case "metadata":
		s.settings.Offsets.OffsetMetadataMaxBytes = value
	case "consumers":
		s.settings.Consumer.MaxSize = int(value)
	case "interval":
		s.settings.Consumer.AssignmentInterval = time.Duration(value) * time.Millisecond
	case "migration":
		s.settings.Consumer.MigrationPolicy = []consumer.MigrationPolicy{consumer.MigrationDisabled,
			consumer.MigrationUpgrade, consumer.MigrationDowngrade, consumer.MigrationBidirectional}[value]
	case "retention-minutes":
		s.settings.Offsets.OffsetsRetentionMinutes = value
	default:
		t.Fatalf("no setting %q", name)
	}
}

// labels maps member IDs to short labels and back.
type labels struct{ label, id map[string]string }

func newLabels() *labels { return &labels{map[string]string{}, map[string]string{}} }

// of returns the label for a member ID: the prefix before its UUID, and a counter.
func (l *labels) of(id string) string {
	const suffix = len("-01234567-0123-0123-0123-012345678901")
	if label, ok := l.label[id]; ok || len(id) < suffix {
		if ok {
			return label
		}
		return id
	}
	for n := 1; ; n++ {
		label := fmt.Sprint(id[:len(id)-suffix], n)
		if _, taken := l.id[label]; !taken {
			l.label[id], l.id[label] = label, id
			return label
		}
	}
}

// real returns the member ID for a label. An unknown label is returned unchanged.
func (l *labels) real(label string) string {
	if id, ok := l.id[label]; ok {
		return id
	}
	return label
}
