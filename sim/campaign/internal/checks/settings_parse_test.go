package checks

import (
	"errors"
	"strings"
	"testing"
)

func TestRejections(t *testing.T) {
	for _, test := range []struct {
		pairs, workload string
		nodes           int
		want            string
	}{
		{"flush.policy", "mixed", 3, "expected NAME=VALUE"},
		{"flush.polcy=durable", "mixed", 3, "flush.policy"},
		{"flush.policy=never", "mixed", 3, "flush.policy"},
		{"segment.ms=5", "mixed", 3, "log.roll.ms"},
		{"log.roll.ms=5 log.roll.ms=6", "mixed", 3, "twice"},
		{"num.io.threads=8", "mixed", 3, "no effect"},
		{"log.preallocate=true", "mixed", 3, "no effect"},
		{"node.id=7", "mixed", 3, "identities"},
		{"log.retention.hours=1", "mixed", 3, "own retention.ms"},
		{"min.insync.replicas=2", "mixed", 1, "single broker"},
		{"min.insync.replicas=4", "mixed", 3, "only 3 brokers"},
		{"min.insync.replicas=3", "failover", 3, "is down"},
		{"flush.policy=background", "lost-writes", 3, "durable copy"},
		{"flush.policy=background", "transactions", 1, "lost records"},
		{"compression.type=lz4", "model", 1, "at random"},
		{"broker.session.timeout.ms=300", "mixed", 3, "broker.heartbeat.interval.ms"},
	} {
		_, err := ParseSettings(strings.Fields(test.pairs), test.workload, test.nodes)
		if err == nil || errors.Is(err, ErrUnsafeSetting) || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%+v: got %v", test, err)
		}
	}
}

func TestUnsafeSettings(t *testing.T) {
	for _, pair := range []string{"unclean.leader.election.enable=TRUE", "max.connections=3",
		"replica.lag.time.max.ms=600000"} {
		entries, err := ParseSettings([]string{pair}, "mixed", 3)
		if len(entries) != 1 || !errors.Is(err, ErrUnsafeSetting) {
			t.Errorf("%s: got %v, %v", pair, entries, err)
		}
	}
}

func TestUnsafeValueNamesTheSupportedRange(t *testing.T) {
	_, err := ParseSettings([]string{"replica.lag.time.max.ms=600000"}, "mixed", 3)
	if err == nil || !strings.Contains(err.Error(), "from 20 to 30000") {
		t.Errorf("got %v", err)
	}
}

func FuzzParse(f *testing.F) {
	f.Add("log.roll.ms", " 5")
	f.Fuzz(func(t *testing.T, name, value string) {
		first, err := ParseSettings([]string{name + "=" + value}, "mixed", 3)
		if err != nil {
			return
		}
		again, err := ParseSettings([]string{first[0].Name + "=" + first[0].Value}, "mixed", 3)
		if err != nil || again[0] != first[0] {
			t.Errorf("%v parses as %v, %v", first, again, err)
		}
	})
}

func TestUnknownSettingIsNotCalledAFlag(t *testing.T) {
	_, err := ParseSettings([]string{"acks=1"}, "", 1)
	if err == nil || !strings.HasPrefix(err.Error(), "unknown setting") {
		t.Errorf("got %v", err)
	}
}
