package herder

import (
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"odradek/client/gateway"
	"odradek/connect/internal/control"
	"odradek/core/order"
)

const (
	confirmInterval = 10 * time.Millisecond
	confirmTimeout  = 30 * time.Second
	// topicsMax bounds the active topics that wait to be published.
	topicsMax = 10_000
)

// Task is one run of a task. The task's goroutine communicates with the herder only through its
// methods.
type Task struct {
	Connector       string
	Index, Count    int
	Source          bool
	Config          map[string]string // unresolved and read-only
	TransactionalID string            // the same on every worker; also a sink's instance ID
	restored        bool

	mutex     sync.Mutex // never held while blocking
	report    report
	seen      map[string]bool // report.topics as a set
	confirmed int
	parts     *order.Map[string, control.Part]
	halts     []halt // the connector's, read-only
	topicIDs  map[string]topicID
}

// report is the status that a task passes to the herder.
type report struct {
	started, exited bool
	err             error
	confirms        int    // the number of calls of Confirm
	waiting         string // the argument of ReportWaiting

	// These cover the time since the previous report.
	records, rejected, losses int64
	retries                   int64
	caughtUp                  *time.Time
	failures                  int
	topics                    []gateway.Topic
	halts                     []halt
	// parts and trace are set only if partsChanged is.
	partsChanged bool
	parts        []control.Part
	trace        string
}

// Confirm returns nil if the task was still assigned at some time during the call. A source calls
// Confirm before creating a producer, to avoid fencing its successor. It calls Confirm again
// afterwards, so that any later reassignment is sure to fence that producer. If the task was
// revoked, the herder stops it, which interrupts clock.Sleep, and Confirm returns
// gateway.ErrStopped.
func (t *Task) Confirm(clock gateway.Clock) error {
	var request, confirmed int
	t.locked(func() { t.report.confirms++; request = t.report.confirms })
	for start := clock.Now(); confirmed < request; t.locked(func() { confirmed = t.confirmed }) {
		if clock.Now().Sub(start) > confirmTimeout {
			return errors.New("confirming the task's assignment timed out; check the brokers")
		}
		if err := clock.Sleep(confirmInterval); err != nil {
			return err
		}
	}
	return nil
}

// Started reports that the task is running.
func (t *Task) Started() { t.locked(func() { t.report.started = true }) }

// Add counts committed and rejected records.
func (t *Task) Add(records, rejected int64) {
	t.locked(func() { t.report.records += records; t.report.rejected += rejected })
}

// CountFailure counts a failure of a part.
func (t *Task) CountFailure() { t.locked(func() { t.report.failures++ }) }

// CountLoss counts a loss of data.
func (t *Task) CountLoss() { t.locked(func() { t.report.losses++ }) }

// ReportWaiting shows the input that the task waits for, or none if it is empty.
func (t *Task) ReportWaiting(input string) { t.locked(func() { t.report.waiting = input }) }

// UseTopic marks a topic as active, and stores its ID. Call it for every batch, because the list
// can be reset.
func (t *Task) UseTopic(topic gateway.Topic) {
	t.locked(func() {
		name := topic.Name
		if name != "" && (!t.seen[name] || t.topicIDs[name] != topic.ID) && len(t.seen) < topicsMax {
			t.seen[name], t.report.topics = true, append(t.report.topics, topic)
			t.topicIDs[name] = topic.ID
		}
	})
}

// TopicID returns the ID that an active topic, or a source's offset topic, had when the connector
// last used it. It returns zero if that is unknown.
func (t *Task) TopicID(name string) (id [16]byte) {
	t.locked(func() { id = t.topicIDs[name] })
	return id
}

// Topics returns the sorted names of the topics that TopicID knows.
func (t *Task) Topics() (names []string) {
	t.locked(func() { names = slices.Sorted(maps.Keys(t.topicIDs)) })
	return names
}

// PredatesRestore reports whether a restore may have lost some of the connector's active topics.
func (t *Task) PredatesRestore() bool { return t.restored }

// Exit reports the end of the run. The error is published, so it must contain no secrets.
func (t *Task) Exit(err error) { t.locked(func() { t.report.exited, t.report.err = true, err }) }

func (t *Task) takeReport() (r report) {
	t.locked(func() {
		if r = t.report; r.partsChanged {
			r.parts, r.trace = t.listParts()
		}
		t.report = report{started: r.started, exited: r.exited, err: r.err, confirms: r.confirms,
			waiting: r.waiting}
		clear(t.seen)
	})
	return r
}

func (t *Task) locked(f func()) {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	f()
}
