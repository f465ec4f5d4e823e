package pipeline

import (
	"log/slog"
	"strings"
	"testing"

	"odradek/connect"
)

func TestWarningIsLoggedOnceAndFailsNoRecord(t *testing.T) {
	spec, err := Parse(testSink, transcriptConfig("TombstoneHandler", ""), nil)
	if err != nil {
		t.Fatal(err)
	}
	var log strings.Builder
	p := spec.New()
	p.Logger = slog.New(slog.NewTextHandler(&log, nil))
	for range 2 {
		if keep, err := p.Decode(t.Context(), &connect.SinkRecord{}); keep || err != nil {
			t.Errorf("got %t, %v", keep, err)
		}
	}
	if strings.Count(log.String(), "dropping tombstones") != 1 {
		t.Errorf("logged %q", log.String())
	}
}
