package main

import (
	"bytes"
	"strings"
	"testing"
)

func TestParseFlags(t *testing.T) {
	for line, want := range map[string]string{
		"": "", "-long migration -rounds 3": "", "-run kcat": "",
		"-long everything": "unknown check", "-run (": "-run:",
		"-rounds 0": "at least 1", "topic": "takes no arguments",
		"-long exactly-once -time 2m -at-least-once streams": "", "-time 0s": "must be positive",
		"-kafka -run share": "", "-kafka -long migration": "mutually exclusive",
		"-long exactly-once -at-least-once flink": "connect or streams",
		"-long exactly-once -serve other":         "its own nodes",
		"-at-least-once connect": "requires " +
			"-long",
	} {
		var errs bytes.Buffer
		_, err := parseFlags(strings.Fields(line), &errs)
		if (err == nil) != (want == "") || !strings.Contains(errs.String(), want) {
			t.Errorf("%q: %v, stderr %q, want %q", line, err, errs.String(), want)
		}
	}
}
