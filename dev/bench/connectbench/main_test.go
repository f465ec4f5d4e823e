package main

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func TestInvalidFlags(t *testing.T) {
	for args, want := range map[string]string{
		"--measure 1h":                  "at most 10s",
		"--transaction-rows 0":          "must be positive",
		"--kafka-classpath a.jar b.jar": "quote",
		"--kafka-classpath a.jar":       "--debezium-classpath",
		"--go-only --workloads sink":    `unknown value "sink"`,
	} {
		err := run(t.Context(), strings.Fields(args), io.Discard, io.Discard)
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: %v, want %q", args, err, want)
		}
	}
}

func TestDigestOfChangeEvents(t *testing.T) {
	want := newDigest()
	wantEvent(want, "t", "c", "", `"id":%d`, 1)
	wantEvent(want, "t", "u", "", `"id":%d`, 2)
	for events, valid := range map[string]bool{
		"c1 u2": true, "u2 c1": false, "c1 c2": false, "c1 u3": false, "c1": false, "c1 u2 u2": false,
	} {
		got := newDigest()
		for event := range strings.FieldsSeq(events) {
			const value = `{"before":null,"after":{"id":%c},"source":{"lsn":7},"op":"%c","ts_ms":1}`
			got.add("public.t", &kgo.Record{Value: fmt.Appendf(nil, value, event[1], event[0])})
		}
		if err := got.check(want); (err == nil) != valid {
			t.Errorf("%s: %v", events, err)
		}
	}
}

func TestDigestOfMirroredRecords(t *testing.T) {
	want := newDigest()
	want.add(mirrorTopic, &kgo.Record{})
	for i, r := range []*kgo.Record{{}, {Key: []byte("k")}, {Value: []byte("v")}, {Partition: 1},
		{Timestamp: time.UnixMilli(1)}, {Headers: []kgo.RecordHeader{{Key: "h"}}}} {
		got := newDigest()
		got.add(mirrorTopic, r)
		if err := got.check(want); (err == nil) != (i == 0) {
			t.Errorf("%+v: %v", r, err)
		}
	}
}
