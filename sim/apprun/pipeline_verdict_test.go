package apprun

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/dev/testkit/suite"
	"odradek/sim"
	"odradek/sim/apprun/bridge"
	"odradek/sim/cluster"
	"odradek/sim/invariants"
)

// fourInputs returns a test with a1, a2, b1 and b2 in one partition. The letter is the key.
func fourInputs(c PipelineConfig) *pipelineTest {
	c.Inputs = []string{"in"}
	c.Outputs = []string{"out", "rejected"}
	c.Match = "value"
	c.Records = make([][]Record, 1)
	for _, id := range []string{"a1", "a2", "b1", "b2"} {
		c.Records[0] = append(c.Records[0], Record{Key: []byte(id[:1]), Value: []byte(id)})
	}
	empty := cluster.New(sim.New(sim.Config{}), invariants.Config{})
	t := newPipelineTest(suite.Must(NewPipelinePlan(c)), &bridge.Cluster{Cluster: empty})
	t.distribute(map[string]int32{"in": 1})
	t.tracker = newTracker(t)
	t.tracker.disturbed = true
	return t
}

// scanOf reads an output in which "|" separates partitions, and "rejected:" starts one of the
// second topic. A word is a record, or with a prefix such as "X:" a transactional record, a commit
// marker or an abort marker of producer X.
func scanOf(t *pipelineTest, topic string) (*scan, error) {
	s := t.newScan(t.plan.Outputs)
	for partition, log := range strings.Split(topic, "|") {
		p := topicPartition{"out", int32(partition)}
		if rest, ok := strings.CutPrefix(log, " rejected:"); ok {
			p.topic = "rejected"
			log = rest
		}
		for offset, word := range strings.Fields(log) {
			if word == "deleted" {
				continue
			}
			if err := s.addBatches(p, batchOf(word, kafka.Offset(offset))); err != nil {
				return nil, err
			}
		}
	}
	return s, nil
}

func batchOf(word string, offset kafka.Offset) batch.Batch {
	b := batch.NewBuilder().At(offset, 0)
	if producer, rest, ok := strings.Cut(word, ":"); ok {
		b.Producer(kafka.ProducerID(producer[0]), 0, 0).Transactional()
		word = rest
	}
	switch word {
	case "commit":
		b.Control().AppendControl(0, batch.Commit, batch.TransactionMarker{}.Append(nil))
	case "abort":
		b.Control().AppendControl(0, batch.Abort, batch.TransactionMarker{}.Append(nil))
	default:
		b.Append(0, nil, []byte(word))
	}
	return b.Build()
}

func TestVerdicts(t *testing.T) {
	once := PipelineConfig{Expect: ExactlyOnce, Transactions: CommittedTransactions}
	ordered := PipelineConfig{Ordered: true}
	aborted := PipelineConfig{Transactions: AbortedTransactions}
	for _, c := range []struct {
		config PipelineConfig
		output string
		// want is a part of the error. record is set for a violation.
		want, record string
	}{
		{PipelineConfig{}, "b2 a1 a1 | a2 b1 other", "<nil>", ""},
		{PipelineConfig{}, "a1 b2", "out or rejected has no output for 2 of 4", "a2"},
		{PipelineConfig{}, "a1 X:a2 X:abort b1 b2", "only in an aborted transaction", "a2"},
		{PipelineConfig{}, "a1 X:a2 Y:b1 Y:commit b2 | X:commit", "never committed", "a2"},
		{PipelineConfig{}, "a1 a2", "no progress", ""},
		{PipelineConfig{}, "", "no committed record", ""},
		{PipelineConfig{}, "x y", "none of the 2 records", ""},
		{PipelineConfig{}, "a1 deleted a2 b1 b2", "deleted or compacted", ""},
		{PipelineConfig{}, "a1 b2 | rejected: a2 b1", "<nil>", ""},
		{PipelineConfig{}, "a1 a2 b1 b2 | rejected: a1 a2 b1", "does not fit", ""},
		{aborted, "a1 b1 b2", "<nil>", ""},
		{aborted, "a1 a2 b1 b2", "read-committed is violated: 1 of 1 aborted", "a2"},
		{PipelineConfig{Expect: ExactlyOnce}, "a1 a2 b1 b2", "read-committed is violated", "a2"},
		{PipelineConfig{Expect: ExactlyOnce}, "a1 b1 b2", "<nil>", ""},
		{once, "a1 a2 b1 b2 | rejected: b1", "duplicates for 1 of 4", "b1"},
		{ordered, "a2 b1 b2 | rejected: a1", "<nil>", ""},
		{once, "X:a1 X:abort X:a1 X:a2 X:commit Y:b1 b1 b2", "<nil>", ""},
		{once, "a1 a2 b1 b2 | X:b1 X:commit", "out-1 offset 0 and out-0 offset 2", "b1"},
		{once, "Y:b1 a1 a1", "duplicates for 1 of 4", "a1"},
		{ordered, "a1 a2 a1 | b1 b2", "<nil>", ""},
		{ordered, "X:a1 a2 a1 X:commit b1 b2", "<nil>", ""},
		{ordered, "X:a1 a2 a1 X:abort b1 b2", "order-per-key", "a1"},
		{ordered, "a1 a2 b2 b1 b2", "order-per-key", "b1"},
		{ordered, "a1 | b1 b2 a2", "order-per-key", "a1"},
	} {
		test := fourInputs(c.config)
		out, err := scanOf(test, c.output)
		if err == nil {
			_, err = test.checkOutput(out)
		}
		record := ""
		if v, ok := errors.AsType[*Violation](err); ok {
			record = v.Record
		}
		if !strings.Contains(fmt.Sprint(err), c.want) || record != c.record {
			t.Errorf("%q: got %v\nwant %q about %q", c.output, err, c.want, c.record)
		}
	}
}

// The last record of a partition has no successor whose output could show that it was skipped.
func TestCommittedLastRecordIsLost(t *testing.T) {
	test := fourInputs(PipelineConfig{})
	test.inputs[3].committed = true
	counts, err := test.checkOutput(suite.Must(scanOf(test, "a1 a1 a2 b1 other")))
	if v, ok := errors.AsType[*Violation](err); !ok || v.Record != "b2" {
		t.Errorf("got %v, want b2 to be lost", err)
	}
	if want := (Counts{Input: 4, Missing: 1, Duplicated: 1, Unmatched: 1}); *counts != want {
		t.Errorf("got %+v, want %+v", *counts, want)
	}
}

func TestStoryNamesTheDeliveryLimit(t *testing.T) {
	test := fourInputs(PipelineConfig{})
	test.inputs[0].fetches = 10
	test.inputs[0].deliveries = 10
	_, err := test.checkOutput(suite.Must(scanOf(test, "a2 b1 b2")))
	if !strings.Contains(fmt.Sprint(err), "none of its 10 deliveries") {
		t.Errorf("got %v", err)
	}
}

func TestStoryBlamesAReusedSequence(t *testing.T) {
	test := fourInputs(PipelineConfig{})
	in := test.inputs[1]
	in.fetches = 1
	first := scanPosition{topicPartition{"out", 0}, 0}
	in.add(&storyStep{wrote: &acknowledgedWrite{scanPosition: first, batch: batchID{producer: 'X'}}})
	for output, blamed := range map[string]bool{
		"X:a1 X:commit b1 b2": true,
		"Y:a1 Y:commit b1 b2": false,
	} {
		_, err := test.checkOutput(suite.Must(scanOf(test, output)))
		if strings.Contains(fmt.Sprint(err), `sequence number 0 for record "a1"`) != blamed {
			t.Errorf("%s: got %v", output, err)
		}
	}
}

func TestCheckNamesARecord(t *testing.T) {
	test := fourInputs(PipelineConfig{})
	for text, want := range map[string]string{
		"record a2 has no row":                 "a2",
		"AssertionError: Record: b1.":          "b1",
		`record count is 3; record "b2" lacks`: "b2",
		"record='a1', amount=3":                "a1",
		"a2 has no record":                     "",
		"record a22 has no row":                "",
	} {
		v, _ := errors.AsType[*Violation](test.explainFailure(errors.New(text)))
		if v.Record != want || (len(v.Story) > 0) != (want != "") {
			t.Errorf("%q names %q, want %q", text, v.Record, want)
		}
	}
}
