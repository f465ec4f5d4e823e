package groups

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func TestEnvironment(t *testing.T) {
	job := workerJob{Delivery: 2, Record: &kgo.Record{Topic: "jobs", Partition: 1, Offset: 7,
		Timestamp: time.UnixMilli(5), Key: []byte{0}, Headers: []kgo.RecordHeader{
			{Key: "huge", Value: bytes.Repeat([]byte("x"), variableBytesMax)},
			{Key: "binary", Value: []byte{0xff}},
			{Key: "trace-id=é", Value: []byte("a=b")}}}}
	got := environment([]string{"HOME=/", "ODRADEK_KEY=outer", "ODRADEK_HEADER_X=outer"}, "mail", job)
	want := strings.Fields(`HOME=/ ODRADEK_QUEUE=mail ODRADEK_TOPIC=jobs ODRADEK_PARTITION=1
		ODRADEK_OFFSET=7 ODRADEK_DELIVERY_COUNT=2 ODRADEK_TIMESTAMP=5 ODRADEK_KEY_BASE64=AA==
		ODRADEK_HEADER_TRACE_ID__=a=b`)
	if !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}

func TestCheckFindsScriptsThatCannotStart(t *testing.T) {
	for script, want := range map[string]string{
		"#!/bin/sh -e\n":               "<nil>",
		"#!/usr/bin/env sh\n":          "<nil>",
		"echo hello\n":                 "names no interpreter",
		"#!/bin/sh\r\n":                `"/bin/sh\r" was not found`,
		"#!/usr/bin/env no-such-one\n": `"no-such-one" was not found`,
	} {
		p := program{line: []string{filepath.Join(t.TempDir(), "script")}}
		if err := os.WriteFile(p.line[0], []byte(script), 0o700); err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprint(p.check()); !strings.Contains(got, want) {
			t.Errorf("%q: got %s, want %s", script, got, want)
		}
	}
}
