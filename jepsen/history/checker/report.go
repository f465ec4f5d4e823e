package checker

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"odradek/core/base/readable"
)

// Result is the verdict on a history.
type Result string

// The verdicts. Undecided is not a pass.
const (
	Pass      Result = "pass"
	Fail      Result = "fail"
	Undecided Result = "undecided"
)

// The names of anomalies, which docs/reference/history-format.md defines. A dense log can also have
// those of check.Checks.
//
// They are Jepsen's names where it has one. However, AbortedRead is its G1a, and CircularRead its
// G1c without write-write edges. PollSkip and the two nonmonotonic anomalies include its int-
// variants. Jepsen has no name for PhantomRead, FutureRead, StaleRead, DeletedRead, InvalidBounds
// or OffsetGap. It does not fail a history for its real-time order.
const (
	LostWrite           = "lost-write"
	InconsistentOffsets = "inconsistent-offsets"
	Duplicate           = "duplicate"
	PhantomRead         = "phantom-read"
	AbortedRead         = "aborted-read"
	PrecommittedRead    = "precommitted-read"
	CircularRead        = "circular-read"
	FutureRead          = "future-read"
	StaleRead           = "stale-read"
	DeletedRead         = "deleted-read"
	PollSkip            = "poll-skip"
	NonmonotonicPoll    = "nonmonotonic-poll"
	NonmonotonicSend    = "nonmonotonic-send"
	RealTimeOrder       = "realtime-order"
	InvalidBounds       = "invalid-bounds"
	OffsetGap           = "offset-gap"
)

// names lists the anomalies in the order of a report.
var names = []string{
	LostWrite, InconsistentOffsets, Duplicate, PhantomRead, AbortedRead, PrecommittedRead,
	CircularRead, FutureRead, StaleRead, DeletedRead, PollSkip, NonmonotonicPoll, NonmonotonicSend,
	RealTimeOrder, InvalidBounds, OffsetGap,
}

// Anomaly is an observation that contradicts a guarantee.
type Anomaly struct {
	Name      string `json:"name"`
	Partition string `json:"partition"`
	Message   string `json:"message"`
	// Lines holds the events of the counterexample.
	Lines []int `json:"lines"`
	// Nonlinearizable is set if Porcupine rejects the counterexample. The other anomalies break
	// guarantees that its model does not cover, such as the order of one producer's concurrent sends.
	Nonlinearizable bool `json:"nonlinearizable"`
	// WeakAcks is set if the partition has no anomaly once acks=1 counts as an unknown outcome.
	WeakAcks bool `json:"weak_acks"`

	evidence evidence
}

// Records counts what became of the acknowledged records.
type Records struct {
	// Acknowledged is the sum of the next five fields.
	Acknowledged int `json:"acknowledged"`
	Read         int `json:"read"`
	Lost         int `json:"lost"`
	// Removed records were legally deleted or compacted before any read.
	Removed int `json:"removed"`
	// Uncommitted records are unread, and their transactions are not known to have committed.
	Uncommitted int `json:"uncommitted"`
	Unconfirmed int `json:"unconfirmed"`
	// Tail counts the unconfirmed records above the highest offset that was read in their partition.
	Tail int `json:"tail"`
	// Retried counts the further copies that retries without idempotence legally appended.
	Retried int `json:"retried"`
	// Ambiguous counts other records, which any of several sends of one value may have appended.
	Ambiguous int `json:"ambiguous"`
}

func (r *Records) add(other Records) {
	r.Acknowledged += other.Acknowledged
	r.Read += other.Read
	r.Lost += other.Lost
	r.Removed += other.Removed
	r.Uncommitted += other.Uncommitted
	r.Unconfirmed += other.Unconfirmed
	r.Tail += other.Tail
	r.Retried += other.Retried
	r.Ambiguous += other.Ambiguous
}

// Report is the result of a check.
type Report struct {
	Result Result `json:"result"`
	// Linearizable is Fail if Porcupine rejects any counterexample, even a permitted one.
	Linearizable Result `json:"linearizable"`
	// Anomalies holds the first anomalies of each name, and Counts the number of all.
	Anomalies []Anomaly      `json:"anomalies"`
	Counts    map[string]int `json:"counts"`
	// Permitted and PermittedCounts are the same for those that WeakAcks or Lossy allows.
	Permitted       []Anomaly      `json:"permitted"`
	PermittedCounts map[string]int `json:"permitted_counts"`
	// Undecided holds the first reasons why the history cannot pass, even without an anomaly.
	Undecided []string `json:"undecided"`

	Operations int `json:"operations"`
	// Unknown counts the operations with an unknown outcome.
	Unknown    int     `json:"unknown"`
	Partitions int     `json:"partitions"`
	Faults     int     `json:"faults"`
	Records    Records `json:"records"`
	// Searched counts the appends and reads that Porcupine linearized.
	Searched int `json:"searched"`

	recording *recording
	analyses  []*analysis
	// lacksOnlyReads is set if Options.AllowUnread would turn Undecided into Pass.
	lacksOnlyReads bool
}

func newReport(r *recording) *Report {
	report := &Report{
		Anomalies: []Anomaly{}, Counts: map[string]int{},
		Permitted: []Anomaly{}, PermittedCounts: map[string]int{},
		Undecided:  []string{},
		Operations: r.operations, Unknown: r.unknown,
		Partitions: len(r.partitions), Faults: len(r.faults),
		recording: r,
	}
	for _, reason := range r.gaps {
		report.doubt(reason)
	}
	return report
}

func (r *Report) doubt(reason string) {
	const reasonsMax = 10
	switch {
	case slices.Contains(r.Undecided, reason):
	case len(r.Undecided) < reasonsMax:
		r.Undecided = append(r.Undecided, reason)
	case len(r.Undecided) == reasonsMax:
		r.Undecided = append(r.Undecided, "further reasons are omitted")
	}
}

// doubtUnread gives one reason for the unread tails of all partitions, and one for the records that
// were read only before the last fault.
func (r *Report) doubtUnread() {
	reasons := len(r.Undecided) + len(r.Anomalies)
	var unread []*analysis
	for _, a := range r.analyses {
		if a.firstUnread != nil {
			unread = append(unread, a)
		}
	}
	if len(unread) > 0 {
		first := unread[0]
		r.doubt(first.sprintf("the reads stop before the end of %s, so a loss there would not show; "+
			"in %s, %s but never read", plural(len(unread), "partition"), first.title, first.firstUnread))
	}
	if a := r.exposed(); a != nil {
		r.doubt(a.sprintf("the fault of line %d follows the last read of %s offset %d, so a loss "+
			"would not show", a.lines[a.lastFault], a.title, a.firstExposed.offset))
	}
	r.lacksOnlyReads = reasons == 0 && len(r.Undecided) > 0
}

// exposed returns the first partition with a record that the last fault may have lost, or nil.
func (r *Report) exposed() *analysis {
	for _, a := range r.analyses {
		if a.firstExposed != nil {
			return a
		}
	}
	return nil
}

func (r *Report) conclude() {
	byName := func(x, y Anomaly) int {
		order := cmp.Compare(slices.Index(names, x.Name), slices.Index(names, y.Name))
		return cmp.Or(order, cmp.Compare(x.Name, y.Name))
	}
	slices.SortStableFunc(r.Anomalies, byName)
	slices.SortStableFunc(r.Permitted, byName)
	switch {
	case len(r.Anomalies) > 0:
		r.Result = Fail
	case len(r.Undecided) > 0:
		r.Result = Undecided
	default:
		r.Result = Pass
	}
	switch all := r.examples(); {
	case slices.ContainsFunc(all, func(a Anomaly) bool { return a.Nonlinearizable }):
		r.Linearizable = Fail
	case len(all) > 0 || r.Result != Pass:
		r.Linearizable = Undecided
	default:
		r.Linearizable = Pass
	}
}

// examples returns the anomalies in the order in which the text numbers them.
func (r *Report) examples() []Anomaly { return slices.Concat(r.Anomalies, r.Permitted) }

// Headline returns the verdict in one line.
func (r *Report) Headline() string {
	unread := plural(r.Records.Tail, "acknowledged record")
	switch {
	case r.lacksOnlyReads && r.Records.Tail > 0 && len(r.Permitted) == 0:
		return "undecided: what was read is linearizable, but no read reached " + unread
	case r.Result == Undecided:
		return "undecided: the history proves too little to pass"
	case r.Result == Fail && r.Linearizable == Fail:
		return "fail: the history is not linearizable"
	case r.Result == Fail:
		return "fail: the history breaks a guarantee of the log"
	case r.Linearizable == Fail:
		return "pass: the history is not linearizable, but its rules permit the anomalies"
	case len(r.Permitted) > 0:
		return "pass: the history has anomalies, but its rules permit them"
	case r.Records.Tail > 0:
		return "pass: what was read is linearizable, but no read reached " + unread
	case r.exposed() != nil:
		return "pass: what was read is linearizable, but not all was read again after the last fault"
	}
	return "pass: the history is linearizable"
}

// WriteText writes the report for a terminal.
func (r *Report) WriteText(out io.Writer) error {
	_, err := fmt.Fprintf(out, "%s\n%s\n", r.Headline(), r.details())
	return err
}

// details returns the text below the headline, with control characters escaped.
func (r *Report) details() string {
	lines := r.summary()
	heading := ""
	for i, anomaly := range r.examples() {
		next := fmt.Sprintf("%s (%d)", anomaly.Name, r.Counts[anomaly.Name])
		if i >= len(r.Anomalies) {
			next = fmt.Sprintf("%s (%d, permitted)", anomaly.Name, r.PermittedCounts[anomaly.Name])
		}
		if next != heading {
			heading = next
			lines = append(lines, "", heading)
		}
		lines = append(lines, fmt.Sprintf("  %d. %s: %s", i+1, anomaly.Partition, anomaly.Message))
	}
	hasOtherCause := slices.ContainsFunc(r.examples(), func(a Anomaly) bool { return !a.WeakAcks })
	if heading != "" && !hasOtherCause {
		lines = append(lines, "", "acks=1 explains the anomalies above: "+
			"the leader acknowledges a record before it is replicated.")
	}
	if len(r.Undecided) > 0 {
		lines = append(lines, "", "undecided")
	}
	for _, reason := range r.Undecided {
		lines = append(lines, "  "+reason)
	}
	if r.lacksOnlyReads {
		lines = append(lines, "", "End the history by reading all of every partition, "+
			"or accept the unread records with jepsen check --allow-unread.")
	}
	for i, line := range lines {
		lines[i] = readable.Escape(line, "")
	}
	return strings.Join(lines, "\n")
}

func (r *Report) summary() []string {
	records := fmt.Sprintf("%s: %d read, %d lost",
		plural(r.Records.Acknowledged, "acknowledged record"), r.Records.Read, r.Records.Lost)
	mention := func(count int, fate string) {
		if count > 0 {
			records += fmt.Sprintf(", %d %s", count, fate)
		}
	}
	mention(r.Records.Removed, "deleted or compacted unread")
	mention(r.Records.Uncommitted, "uncommitted")
	mention(r.Records.Unconfirmed, "unconfirmed")
	lines := []string{
		fmt.Sprintf("%s on %s, %s, %s", plural(r.Operations, "operation"),
			plural(r.Partitions, "partition"), plural(r.Unknown, "unknown outcome"),
			plural(r.Faults, "fault")),
		records,
	}
	if r.Records.Retried > 0 {
		lines = append(lines, plural(r.Records.Retried, "duplicate")+
			" from retries without idempotence, each counted as an append of its own")
	}
	if r.Searched > 0 {
		line := fmt.Sprintf("Porcupine linearized %d appends and reads", r.Searched)
		if r.Result == Fail {
			line += " elsewhere in the history"
		}
		lines = append(lines, line)
	}
	return lines
}
