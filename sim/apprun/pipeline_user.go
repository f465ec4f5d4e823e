package apprun

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
)

// StoredRecord is a committed record of an input or an output topic.
type StoredRecord struct {
	// Record has the key and the value as the run's Codec decodes them.
	Record
	// ID names an input record. In an output record, it is that of the matching input, or empty.
	ID        string
	Topic     string
	Partition int32
	Offset    int64
	Timestamp time.Time
}

// UserCheck judges an application that has stopped. The input is in the order in which it was fed,
// and the output is in the order of topics, partitions and offsets. It is called without the lock.
//
// An error is a violation, unless it comes from MarkInconclusive. Its first line is a summary. If
// it contains the word "record" followed by the ID of an input, the violation tells that story.
type UserCheck func(input, output []StoredRecord) error

// evidence returns the arguments of a UserCheck.
func (t *pipelineTest) evidence(in, out *scan) (input, output []StoredRecord) {
	fed := slices.DeleteFunc(in.committed, func(f found) bool { return f.input == nil })
	slices.SortFunc(fed, func(a, b found) int { return a.input.index - b.input.index })
	for _, f := range fed {
		f.contents.Record = t.decode(f.partition.topic, f.contents.Record)
		input = append(input, f.stored())
	}
	slices.SortFunc(out.committed, func(a, b found) int {
		return cmp.Or(
			cmp.Compare(a.partition.topic, b.partition.topic),
			cmp.Compare(a.partition.number, b.partition.number),
			cmp.Compare(a.offset, b.offset),
		)
	})
	for _, f := range out.committed {
		output = append(output, f.stored())
	}
	return input, output
}

func (f found) stored() StoredRecord {
	r := *f.contents
	if f.input != nil {
		r.ID = f.input.id
	}
	return r
}

// explainFailure turns the error of a UserCheck into a violation.
func (t *pipelineTest) explainFailure(err error) error {
	if _, undecided := errors.AsType[inconclusiveError](err); undecided {
		return err
	}
	v := &Violation{Rule: ruleUserCheck, Expected: "The check passes.", cause: err}
	lines := strings.Split(err.Error(), "\n")
	v.Observed = lines[0]
	for _, line := range lines {
		if in := t.named(line); in != nil {
			v.Observed = strings.TrimSpace(line)
			t.narrate(v, in, "runs the check, which names this record")
			break
		}
	}
	if v.Observed == lines[0] {
		lines = lines[1:]
	}
	if doubt := t.unfinished(); doubt != "" {
		lines = append(lines, doubt)
	}
	v.Detail = strings.Join(lines, "\n")
	return v
}

// unfinished says why the application may not have finished before the check, or returns "".
func (t *pipelineTest) unfinished() string {
	if backlogs := t.backlogs(); backlogs != nil {
		return fmt.Sprintf("The application had made no progress for %v, and %v.\n%s", t.plan.Timeout,
			backlogs[0], t.describeStall(backlogs[0].first))
	}
	if lag := t.lag(); lag != "" {
		return fmt.Sprintf("The simulator had waited %v for %s.\n%s", t.plan.Timeout, lag,
			strings.Join(t.activity, "\n"))
	}
	if slices.ContainsFunc(t.plan.Inputs, func(topic string) bool { return !t.usesCommits(topic) }) {
		return "No commit showed that the application had finished. If it was still working, raise " +
			"--settle, or Settle in a Go test."
	}
	return ""
}

// checkIsolation returns a violation if aborted records have reached the application. The user's
// check may not look for their effects.
func (t *pipelineTest) checkIsolation() error {
	dirty := t.where(func(in *input) bool { return in.aborted && in.fetches > 0 && !in.isolated })
	if len(dirty) == 0 {
		return nil
	}
	v := &Violation{Rule: ruleReadCommitted, Expected: "The application receives no aborted record.",
		Observed: fmt.Sprintf("the application has received %d aborted records; set "+
			"isolation.level=read_committed", len(dirty))}
	t.narrate(v, dirty[0], "finds that no consumer has fetched it with read_committed")
	return v
}

// checkAborted returns an error if the input was too short for an aborted record, and the
// application would have received one.
func (t *pipelineTest) checkAborted() error {
	if t.plan.Transactions != AbortedTransactions || t.expected < len(t.inputs) {
		return nil
	}
	if slices.ContainsFunc(t.inputs, func(in *input) bool { return in.fetches > 0 && !in.isolated }) {
		return errors.New("the application would receive aborted records, but no partition has the 3 " +
			"records that are needed to abort one; set isolation.level=read_committed")
	}
	return nil
}

// recordName matches the documented form in which a check names a record.
var recordName = regexp.MustCompile(`(?i)\brecord[ :=]+("[^"\n]*"|'[^'\n]*'|\S+)`)

// named returns the first input that a text names, or nil.
func (t *pipelineTest) named(text string) *input {
	for _, match := range recordName.FindAllStringSubmatch(text, -1) {
		for _, id := range []string{match[1], strings.Trim(match[1], `"'.,:;()`)} {
			if index, known := t.plan.byID[id]; known {
				return t.inputs[index]
			}
		}
	}
	return nil
}
