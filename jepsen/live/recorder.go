package live

import (
	"slices"
	"sync"
	"time"

	"odradek/core/kafka"
	"odradek/jepsen/check"
	"odradek/jepsen/check/groups"
	"odradek/jepsen/check/transactions"
	"odradek/jepsen/history"
)

// recorder collects the history of a run. It is safe for concurrent use.
type recorder struct {
	// isExpected is Traffic.IsExpected.
	isExpected func(error) bool
	// foreign is set if no broker is Odradek. Apache Kafka guarantees the outcome of a transaction,
	// but not which errors end it.
	foreign bool

	mutex      sync.Mutex
	events     check.Event
	operations int
	history    check.History
	// times has the time of each event, since the first one, which was at began.
	times []time.Duration
	began time.Time
	// faults holds the starts and ends of faults, and active the IDs of those that have not ended.
	faults []history.Numbered
	active []int64
	// consumed is the history of the consumer groups.
	consumed            groups.History
	commitsAcknowledged int
	// transacted is the history of the transactional clients, and clients is their number.
	transacted transactions.History
	clients    int
	// acknowledged and unknown count the produced records by outcome.
	acknowledged, unknown int
	// violations holds the anomalies that clients detected directly, such as data loss reported to an
	// idempotent producer.
	violations []string
}

// tick advances the event number. The caller holds the mutex.
func (r *recorder) tick() {
	if r.events == 0 {
		r.began = time.Now()
	}
	r.events++
	r.times = append(r.times, time.Since(r.began))
}

// now returns the next event number, for a call or a return.
func (r *recorder) now() check.Event {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.tick()
	return r.events
}

// operation returns a successful operation that completes now. The caller holds the mutex.
func (r *recorder) operation(process int, call check.Event) check.Operation {
	r.tick()
	r.operations++
	return check.Operation{ID: r.operations, Process: process, Call: call, Return: r.events,
		Outcome: check.OK}
}

// produced records the outcome of one record.
func (r *recorder) produced(process int, call check.Event, p check.Produce, err error) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	p.Operation = r.operation(process, call)
	r.acknowledged++
	if err != nil {
		// The record may have been written, or may be written later.
		p.Outcome, p.Return, p.Base = check.Unknown, check.Never, kafka.NoOffset
		r.acknowledged--
		r.unknown++
	}
	r.history.Produces = append(r.history.Produces, p)
}

func (r *recorder) fetched(process int, call check.Event, f check.Fetch) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	f.Operation = r.operation(process, call)
	r.history.Fetches = append(r.history.Fetches, f)
}

func (r *recorder) listed(process int, call check.Event, l check.ListOffsets) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	l.Operation = r.operation(process, call)
	r.history.Lists = append(r.history.Lists, l)
}

func (r *recorder) scanned(process int, call check.Event, s check.Scan) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	s.Operation = r.operation(process, call)
	r.history.Scans = append(r.history.Scans, s)
}

// addViolation records a violation that a client detected, once.
func (r *recorder) addViolation(message string) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	if !slices.Contains(r.violations, message) {
		r.violations = append(r.violations, message)
	}
}

// counts returns the number of acknowledged records and of records with an unknown outcome.
func (r *recorder) counts() (acknowledged, unknown int) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	return r.acknowledged, r.unknown
}

// verdict runs every check on the history. All clients must have stopped.
func (r *recorder) verdict() check.Verdict {
	verdict := check.Run(&r.history)
	verdict.Add(r.checkGroups())
	verdict.Add(transactions.Run(&r.transacted))
	for _, message := range r.violations {
		verdict.Result = check.Fail
		verdict.Violations = append(verdict.Violations,
			check.Violation{Check: "client", Sentence: message})
	}
	return verdict
}
