package settings

import (
	"strings"
	"testing"
)

// The error for a value with a unit suggests the equivalent number.
func TestSettingsWithUnits(t *testing.T) {
	for setting, want := range map[string]string{
		"retention.ms=7d":             "write retention.ms=604800000 for 7d",
		"log.retention.hours=2d":      "write log.retention.hours=48 for 2d",
		"segment.bytes=1GiB":          "write segment.bytes=1073741824 for 1GiB",
		"retention.ms=-1":             "",
		"retention.ms=soon":           "",
		"log.retention.hours=90m":     "",
		"cleanup.policy=compact":      "",
		"min.cleanable.dirty.ratio=1": "",
	} {
		_, err := Flags{Set: []string{setting}}.Changes()
		got := ""
		if err != nil {
			got = err.Error()
		}
		if !strings.HasSuffix(got, want) || want == "" && got != "" {
			t.Errorf("%s: %q, want %q", setting, got, want)
		}
	}
}
