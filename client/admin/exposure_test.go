package admin

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/core/protocol/dirstate"
)

func TestExposureIsNeverUnderstated(t *testing.T) {
	tiered := func(e *dirstate.Exposure) LogExtent {
		return LogExtent{End: 9, Bytes: 90, Tiers: &dirstate.Tiers{}, Exposure: e}
	}
	uploaded := tiered(&dirstate.Exposure{})
	const unknown = "an unknown amount in 1 partition"
	for name, test := range map[string]struct {
		second LogExtent
		want   string
	}{
		"uploaded":        {uploaded, "Every record"},
		"trickling":       {tiered(&dirstate.Exposure{Records: 2, AgeMs: 5000}), "up to 2 records"},
		"unchecked":       {tiered(&dirstate.Exposure{Unchecked: 3}), "up to 3 records"},
		"not backed up":   {LogExtent{End: 9, Bytes: 90}, "90 B in 1 topic without a backup (t)"},
		"offline":         {*unknownExtent(), unknown},
		"manifest unread": {tiered(&dirstate.Exposure{Records: -1, Bytes: -1}), unknown},
	} {
		topics := kadm.TopicDetails{"t": {Topic: "t", Partitions: kadm.PartitionDetails{0: {}, 1: {}}}}
		logOf := func(_ string, p int32) LogExtent { return []LogExtent{uploaded, test.second}[p] }
		if got := ExposuresOf(topics, logOf).Summary(); !strings.Contains(got, test.want) {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}
