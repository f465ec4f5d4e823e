package trace

import "testing"

func TestNoteText(t *testing.T) {
	for want, note := range map[string]Note{
		"log truncated: t-0 to offset 7": {Kind: "log is cut", Subject: "t", B: 7},
		`halts: \xff\n after 1.235s`:     {Kind: "halts", Subject: "\xff\n after 1.23456789s"},
		"exits cleanly":                  {Kind: "halts", Subject: NoError},
		"halts: open $A":                 {Kind: "halts", Subject: "open $A"},
		"custom event (1, 0)":            {Kind: "custom", Subject: "event", A: 1},
		`fault kill after "custom" on n`: {Kind: "fault", Subject: `kill after "custom" on n`},
		`fault kill after "ISR change requested" on n`: {
			Kind: "fault", Subject: `kill after "who is in sync changes" on n`},
		`fault kill after "log truncated __consumer_offsets" on n`: {
			Kind: "fault", Subject: `kill after "log is cut __consumer_offsets" on n`},
	} {
		if got := note.Text(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
