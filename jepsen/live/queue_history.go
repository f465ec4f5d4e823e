package live

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// queueViolationsMax bounds the violations that an error lists.
const queueViolationsMax = 20

type jobID struct {
	Partition int32
	Offset    int64
}

// String returns a form such as "partition 0 offset 7".
func (id jobID) String() string {
	return fmt.Sprintf("partition %d offset %d", id.Partition, id.Offset)
}

// workerEvent is one output line of "odradek queues work --json". The times of different workers
// are comparable, because all run on the same machine.
type workerEvent struct {
	jobID
	Event, AckError string
	Time, Requested time.Time
}

// queueHistory holds the observations of the clients of a Queue run.
type queueHistory struct {
	// jobs holds the value of every produced record.
	jobs   map[jobID]string
	events []workerEvent
	// ledger has a line "PARTITION OFFSET VALUE" for each successful run of a job.
	ledger  string
	letters []*kgo.Record
	// copyOptional allows dead letters without a copy, which Apache Kafka writes if a read fails.
	copyOptional bool
	violations   []string
}

// readLogs reads the ledger and the workers' events.
func (h *queueHistory) readLogs(dir string) error {
	ledger, err := os.ReadFile(filepath.Join(dir, ledgerFile))
	if err != nil {
		return err
	}
	h.ledger = string(ledger)
	entries, err := os.ReadDir(dir)
	for _, entry := range entries {
		if filepath.Ext(entry.Name()) != ".json" {
			continue
		}
		text, err := os.ReadFile(filepath.Join(dir, entry.Name()))
		if err != nil {
			return err
		}
		// Ignore an incomplete last line, which a killed worker can leave.
		for line := range bytes.Lines(text[:bytes.LastIndexByte(text, '\n')+1]) {
			var event workerEvent
			if err := json.Unmarshal(line, &event); err != nil {
				return fmt.Errorf("%s: %w", entry.Name(), err)
			}
			h.events = append(h.events, event)
		}
	}
	return err
}

func (h *queueHistory) violate(id jobID, format string, args ...any) {
	h.violations = append(h.violations, id.String()+" "+fmt.Sprintf(format, args...))
}

// check validates the history of a drained queue and adds its counts to result.
func (h *queueHistory) check(result *QueueResult) error {
	accepted, succeeded, dead := h.checkDeliveries(result), h.checkLedger(), h.checkLetters()
	result.Jobs, result.DuplicateLetters = len(h.jobs), len(h.letters)-len(dead)
	for id, value := range h.jobs {
		if alwaysFails(value) {
			result.Poisoned++
		}
		switch _, confirmed := accepted[id]; {
		case dead[id]:
			result.Dead++
		case !succeeded[id]:
			h.violate(id, "(%s) was lost: it never succeeded and has no dead letter", value)
		case confirmed:
			result.Accepted++
		default:
			result.Unconfirmed++
		}
	}
	if len(h.violations) == 0 {
		return nil
	}
	slices.Sort(h.violations)
	return fmt.Errorf("violations: %d\n%s", len(h.violations),
		strings.Join(h.violations[:min(len(h.violations), queueViolationsMax)], "\n"))
}

// checkDeliveries returns the time of each job's first confirmed accept, and checks that no fetch
// that was sent later acquired the job.
func (h *queueHistory) checkDeliveries(result *QueueResult) map[jobID]time.Time {
	accepted := map[jobID]time.Time{}
	for _, e := range h.events {
		first, found := accepted[e.jobID]
		if e.Event == "accept" && e.AckError == "" && (!found || e.Time.Before(first)) {
			accepted[e.jobID] = e.Time
		}
	}
	for _, e := range h.events {
		if e.Event != "start" {
			continue
		}
		result.Deliveries++
		if at, found := accepted[e.jobID]; found && e.Requested.After(at) {
			h.violate(e.jobID, "was redelivered %v after a confirmed accept", e.Requested.Sub(at))
		}
	}
	return accepted
}

// checkLedger returns the jobs that succeeded, and checks the values that they received.
func (h *queueHistory) checkLedger() map[jobID]bool {
	succeeded := map[jobID]bool{}
	for line := range strings.Lines(h.ledger) {
		var id jobID
		var kind, number string
		_, err := fmt.Sscan(line, &id.Partition, &id.Offset, &kind, &number)
		succeeded[id] = true
		if value := kind + " " + number; err != nil || value != h.jobs[id] {
			h.violate(id, "was delivered as %q, but produced as %q", value, h.jobs[id])
		}
	}
	return succeeded
}

// checkLetters returns the jobs that have a dead letter, and checks that each dead letter has its
// job's value.
func (h *queueHistory) checkLetters() map[jobID]bool {
	dead := map[jobID]bool{}
	for _, letter := range h.letters {
		id, err := sourceOf(letter)
		matches := string(letter.Value) == h.jobs[id] || h.copyOptional && letter.Value == nil
		if dead[id] = true; err != nil || !matches {
			h.violate(id, "has the dead letter %q, but was produced as %q", letter.Value, h.jobs[id])
		}
	}
	return dead
}

// sourceOf returns the job that a dead letter's headers name.
func sourceOf(letter *kgo.Record) (id jobID, err error) {
	headers := map[string]string{}
	for _, header := range letter.Headers {
		headers[header.Key] = string(header.Value)
	}
	_, err = fmt.Sscan(headers["__dlq.errors.partition"]+" "+headers["__dlq.errors.offset"],
		&id.Partition, &id.Offset)
	return id, err
}
