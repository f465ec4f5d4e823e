package config_test

import (
	"strings"
	"testing"

	"odradek/core/metadata/config"
)

func TestShareAndStreamsSettingsAreClamped(t *testing.T) {
	layers := config.StaticLayers(&config.Static{})
	group := overrideMap{"share.delivery.count.limit": "100000",
		"share.record.lock.duration.ms": "1000", "share.redelivery.backoff.ms": "400000",
		"streams.num.standby.replicas": "3"}
	membership := config.GroupConfig{SessionTimeoutMs: 45000, HeartbeatIntervalMs: 5000,
		AssignmentIntervalMs: 1000}
	share := config.ShareGroupConfig{GroupConfig: membership, RecordLockDurationMs: 15000,
		DeliveryCountLimit: 10, MaxRecordLocks: 2000, RenewEnabled: true, BackoffMs: 400000,
		BackoffMaxMs: 400000, BackoffMultiplier: 2}
	if got := layers.ShareGroupConfig(group); got != share {
		t.Errorf("got %+v, want %+v", got, share)
	}
	streams := config.StreamsGroupConfig{GroupConfig: membership, StandbyReplicas: 2,
		InitialRebalanceDelayMs: 3000, TaskOffsetIntervalMs: 60000, AcceptableRecoveryLag: 10000}
	if got := layers.StreamsGroupConfig(group); got != streams {
		t.Errorf("got %+v, want %+v", got, streams)
	}
}

func TestInvalidShareAndStreamsSettings(t *testing.T) {
	for want, group := range map[string]overrideMap{
		"range 2 to 10 inclusive.":        {"share.delivery.count.limit": "11"},
		"range 15000 to 60000 inclusive.": {"share.record.lock.duration.ms": "14999"},
		"less than or equal to 2":         {"streams.num.standby.replicas": "3"},
		"equal to share.redelivery.backoff.ms": {"share.redelivery.backoff.ms": "2",
			"share.redelivery.backoff.max.ms": "1"},
	} {
		err := config.StaticLayers(&config.Static{}).CheckGroup(group)
		if err == nil || !strings.HasSuffix(err.Error(), want) {
			t.Errorf("%v: got %v, want %s", group, err, want)
		}
	}
}

func resetAfter(duration string) (reset config.OffsetReset, valid bool) {
	layers := config.StaticLayers(&config.Static{})
	group := overrideMap{config.GroupShareAutoOffsetReset: "by_duration:" + duration}
	return layers.ShareGroupConfig(group).OffsetReset, layers.CheckGroup(group) == nil
}

func TestOffsetResetDurations(t *testing.T) {
	for text, ms := range map[string]int64{"PT0S": 0, "P1D": 86_400_000, "pt1h": 3_600_000,
		"P1DT1H1M1.5S": 90_061_500, "PT0,0019S": 1, "PT1M-0.5S": 59_500, "-PT-1S": 1000} {
		if reset, valid := resetAfter(text); !valid || reset.DurationMs != ms {
			t.Errorf("%s: got %+v, valid %v; want %d ms", text, reset, valid, ms)
		}
	}
	for _, text := range []string{"", "P", "PT", "P1DT", "1H", "P1M", "PT1S1M", "PT1.5H", "PT.5S",
		"-PT1S", "PT1", "P999999999999999D"} {
		if reset, valid := resetAfter(text); valid {
			t.Errorf("%q is accepted as %+v", text, reset)
		}
	}
}

func FuzzOffsetReset(f *testing.F) {
	f.Add("P1DT1H-1M1.5S")
	f.Fuzz(func(t *testing.T, text string) {
		if reset, valid := resetAfter(text); reset.ByDuration != valid || reset.DurationMs < 0 {
			t.Errorf("%q: %+v, valid %v", text, reset, valid)
		}
	})
}
