package simulation

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"odradek/client/gateway"
	"odradek/sim"
	"odradek/sim/testbed"
	"odradek/streams/internal/task"
)

// Failure is a violated rule.
type Failure struct {
	Rule  string
	Text  string // the first difference
	Cause string // the likely cause and its remedy
}

const (
	// Rule S-ExactlyOnce: Committed steps process each record once and in the order of its writer, and
	// the committed offsets match them.
	ruleExactlyOnce = "S-ExactlyOnce"
	// Rule S-Output: Each transaction's output, repartition records and dead letters equal those of
	// the replay.
	//
	// Limit of S-Output: The replay uses the same operators as the run, so it finds errors of
	// recovery, not of an operator's logic.
	ruleOutput = "S-Output"
	// Rule S-State: After each transaction, each changelog holds the replay's state.
	ruleState = "S-State"
	// Rule S-Restore: A task starts with the state and offset metadata of its last commit.
	ruleRestore = "S-Restore"
	// Rule S-Replica: At the end, each active and standby store equals its changelog up to its
	// checkpoint.
	//
	// Limit of S-Replica: Entries past their TTL are ignored. For a standby, so are keys that
	// were rewritten after its checkpoint.
	ruleReplica = "S-Replica"
	// Rule S-Log: A read_committed consumer sees the input, the committed transactions and nothing
	// else.
	ruleLog = "S-Log"
	// Rule S-Progress: Without faults, the input is processed, replicas and global tables catch up,
	// and instances stop, each within a minute.
	ruleProgress = "S-Progress"
	// Rule S-Change: No task starts after an incompatible change, and a rejected upgrade leaves the
	// manifest unchanged. A task returns to a former version of its subtopology only after a rollback.
	ruleChange = "S-Change"
)

const (
	causeLibrary  = "a bug in Odradek, not in the topology. Please report it with this seed."
	causeVariable = "a callback keeps state in a plain variable, which is lost in a crash, is not " +
		"rolled back after an abort, and does not move with its task. Keep it in a store; see " +
		"streams.NewStore."
	causeNondeterminism = "two replays of the same steps also differ, so a callback or codec " +
		"depends on a package-level variable, time.Now, random numbers or map order. Use only its " +
		"arguments, its stores and Context.Now."
	causeHandler  = "a callback or codec failed. Fix it, or set Simulation.OnError."
	causeConflict = "the upgrade cannot use the state of the first topology. Follow one of the " +
		"choices in the error."
	causeRecord = "the brokers rejected a record or a topic; see the error."
)

func failf(rule, cause, format string, args ...any) *Failure {
	return &Failure{rule, fmt.Sprintf(format, args...), cause}
}

func (r *run) stalled(what string) *Failure {
	for _, p := range slices.Backward(r.processes) {
		if p.err != nil {
			what += fmt.Sprintf("\n%s was the last to fail: %v", p.Name, p.err)
			break
		}
	}
	return failf(ruleProgress, causeLibrary, "after %v without faults, %s",
		testbed.RecoveryTimeout, what)
}

// bedFailure converts a failure that ended the simulation.
func (r *run) bedFailure(f *sim.Failure) *Failure {
	cause := causeLibrary
	if strings.Contains(f.Reason, string(gateway.ErrRecordTooLarge)) ||
		strings.Contains(f.Reason, string(gateway.ErrInvalid)) {
		cause = causeRecord
	}
	for _, p := range r.processes {
		if _, ok := errors.AsType[*task.Failure](p.err); ok {
			cause = causeHandler
		} else if p.Name == f.Who && r.isRejection(p) {
			return &Failure{ruleChange, fmt.Sprintf("%s stopped: %v", p.Name, p.err), causeConflict}
		}
	}
	return &Failure{f.Rule, strings.TrimSpace(f.Error() + "\n" + f.Detail), cause}
}

// difference holds the remainders of two record sequences, starting at their first mismatch.
type difference struct{ got, want []gateway.Record }

// compare returns the first difference between two sequences, or nil if they are equal.
func compare(got, want []gateway.Record) *difference {
	for len(got) > 0 && len(want) > 0 && testbed.Equal(got[0], want[0]) {
		got, want = got[1:], want[1:]
	}
	if len(got)+len(want) == 0 {
		return nil
	}
	return &difference{got, want}
}

// show formats the two mismatched records, one per line. The arguments are the labels of the lines.
func (d *difference) show(got, want string) string {
	return line(got, d.got...) + line(want, d.want...)
}

// line formats a labelled line with the first of records, or "nothing" if there are none.
func line(label string, records ...gateway.Record) string {
	text := fmt.Sprintf("\n  %-11s", label+":")
	if len(records) == 0 {
		return text + "nothing"
	}
	r := records[0]
	text += fmt.Sprintf("key %s, value %s, time %d ms", quote(r.Key), quote(r.Value), r.Timestamp)
	for _, h := range r.Headers {
		text += fmt.Sprintf(", header %q=%s", h.Key, quote(h.Value))
	}
	return text
}

// quotedBytesMax keeps a large value from flooding the report.
const quotedBytesMax = 1000

func quote(data []byte) string {
	text := string(data)
	switch {
	case data == nil:
		return "null"
	case len(data) > quotedBytesMax:
		return fmt.Sprintf("%s... (%d bytes)", quote(data[:quotedBytesMax]), len(data))
	case strings.Contains(text, `"`):
		return fmt.Sprintf("%#q", text)
	}
	return strconv.Quote(text)
}
