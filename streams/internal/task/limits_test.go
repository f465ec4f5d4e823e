package task

import (
	"bytes"
	"errors"
	"reflect"
	"testing"

	"pgregory.net/rapid"

	"odradek/client/gateway"
)

// sizeLimit rejects records above a size.
type sizeLimit int

func (sizeLimit) Rejects(string) bool { return true }

func (l sizeLimit) Check(_ string, r *gateway.Record, _ Origin) *Verdict {
	if gateway.BatchBytes(r) <= int(l) {
		return nil
	}
	return &Verdict{Cause: gateway.TooLarge, BytesMax: int(l), Err: gateway.ErrRecordTooLarge}
}

func TestAReplayRepeatsTheVerdictsOfAStep(t *testing.T) {
	policy := Policy{DeadLetterTopic: "out", RejectedOutput: true}
	live, in, _ := start(t, Config{Policy: policy, Limits: sizeLimit(1000)})
	replay, _, _ := start(t, Config{Policy: policy})
	var sent [2][]gateway.Record
	for i, task := range []*Task{live, replay} {
		task.config.Send = func(_ gateway.TopicPartition, r gateway.Record) {
			sent[i] = append(sent[i], r.Clone())
		}
	}
	in.Add([]gateway.Record{{Value: make([]byte, 2000)}, {Value: []byte("v"), Offset: 1}}, 2)
	add(in)
	add(live.Input("b"))
	for range 2 {
		step, err := live.Process(0)
		if err != nil || step == nil {
			t.Fatalf("Process returned %v, %v", step, err)
		}
		if err := replay.Apply(*step); err != nil {
			t.Fatal(err)
		}
	}
	if len(sent[0]) != 2 || live.Counters().DeadLettered != 1 || !reflect.DeepEqual(sent[0], sent[1]) {
		t.Errorf("the task sent %v, and its replay %v", sent[0], sent[1])
	}
}

func TestAShortenedDeadLetterFits(t *testing.T) {
	field := rapid.Map(rapid.IntRange(0, 20_000), func(n int) []byte { return make([]byte, n) })
	header := rapid.Map(field, func(v []byte) gateway.Header { return gateway.Header{Value: v} })
	rapid.Check(t, func(t *rapid.T) {
		original := gateway.Record{Key: field.Draw(t, "key"), Value: field.Draw(t, "value"),
			Headers: rapid.SliceOfN(header, 0, 100).Draw(t, "headers")}
		message := string(bytes.Repeat([]byte("é"), rapid.IntRange(0, 1000).Draw(t, "message")))
		d := deadLetter{failure: &Failure{Topic: "in", Err: errors.New(message)}, original: original,
			bytesMax: rapid.IntRange(400, 30_000).Draw(t, "limit")}
		r := d.record()
		if size := gateway.BatchBytes(&r); size > d.bytesMax || r.Key == nil || r.Value == nil {
			t.Fatalf("the dead letter takes %d bytes, or has a null field", size)
		}
		if len(original.Key) < d.bytesMax/2-400 && len(r.Key) != len(original.Key) {
			t.Fatalf("the key was shortened to %d bytes", len(r.Key))
		}
	})
}
