package controller

import (
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/protocol/healing"
)

func kafka39Features() []record.Feature {
	return []record.Feature{{Name: MetadataVersionFeature, Min: 1, Max: 21},
		{Name: "kraft.version", Max: 1}}
}

func TestEarlierNodes(t *testing.T) {
	kafka44 := append(ClusterFeatures(), record.Feature{Name: "kraft.version", Max: 1})
	withHealing := func(level int16) []record.Feature {
		return append(slices.Clip(kafka44), record.Feature{Name: healing.Feature, Max: level})
	}
	for name, test := range map[string]struct {
		features []record.Feature
		want     int
	}{
		"Kafka 3.9":          {kafka39Features(), 0},
		"Kafka 4.4":          {kafka44, 0},
		"standalone":         {Features(), 0},
		"this release":       {withHealing(healing.GrowthLevel), 0},
		"Odradek 0.5 or 0.6": {withHealing(1), 2},
		"Odradek 0.2": {[]record.Feature{{Name: MetadataVersionFeature, Min: 7, Max: 30},
			{Name: "kraft.version", Max: 1}}, 2},
	} {
		const self = 3
		v := View{Image: image.Empty()}.with([]record.Record{
			&record.RegisterBrokerRecord{BrokerID: 1, BrokerEpoch: 1, Features: test.features},
			&record.RegisterControllerRecord{ControllerID: 2, Features: test.features},
			&record.RegisterBrokerRecord{BrokerID: self, BrokerEpoch: 2, Features: test.features}})
		if got := EarlierNodes(v.Image, self); len(got) != test.want {
			t.Errorf("%s: got %+v, want %d nodes", name, got, test.want)
		}
	}
}

func TestSessionTimeoutDependsOnTheBroker(t *testing.T) {
	const fast, slow = 1500 * time.Millisecond, 9 * time.Second
	with := func(names ...string) []record.Feature {
		all := []record.Feature{{Name: MetadataVersionFeature, Min: 7, Max: 30}}
		for _, name := range names {
			all = append(all, record.Feature{Name: name, Max: 1})
		}
		return all
	}
	for name, test := range map[string]struct {
		features           []record.Feature
		inherited, renewed time.Duration
	}{
		"Kafka 3.9":       {kafka39Features(), slow, slow},
		"Kafka 4.3":       {with("kraft.version", ShareVersionFeature), slow, slow},
		"Odradek":         {with("kraft.version", ShareVersionFeature, RecoveryFeature), fast / 2, fast},
		"older Odradek":   {with("kraft.version"), fast / 2, fast},
		"slow heartbeats": {with(RecoveryFeature, SlowHeartbeatFeature), slow, slow},
	} {
		v := View{Image: image.Empty()}.with([]record.Record{
			&record.RegisterBrokerRecord{BrokerID: 1, BrokerEpoch: 1, Features: test.features}})
		s := NewSessions(0, fast, v.Image)
		s.SetSlowTimeout(slow)
		for _, want := range []time.Duration{test.inherited, test.renewed} {
			_, early := s.Expired(kafka.Instant(want)-1, v.Image)
			if _, due := s.Expired(kafka.Instant(want), v.Image); early || !due {
				t.Errorf("%s: the session does not last %v", name, want)
			}
			v.Heartbeat(s, 0, &kmsg.BrokerHeartbeatRequest{BrokerID: 1, BrokerEpoch: 1})
		}
	}
}

// A new controller completes a controlled shutdown even if the log is idle after the failover.
// Otherwise the Kafka broker would wait five minutes for permission to exit.
func TestANewControllerCompletesTheShutdownOfAKafkaBroker(t *testing.T) {
	v := View{Image: image.Empty(), Next: 10}.with([]record.Record{
		&record.RegisterBrokerRecord{BrokerID: 1, BrokerEpoch: 1},
		&record.RegisterBrokerRecord{BrokerID: 2, BrokerEpoch: 2, Features: kafka39Features(),
			InControlledShutdown: true}})
	s := NewSessions(0, time.Second, v.Image)
	for _, applied := range []int64{8, 9} {
		v.Heartbeat(s, 0, &kmsg.BrokerHeartbeatRequest{BrokerID: 1, BrokerEpoch: 1,
			CurrentMetadataOffset: applied})
		records, r := v.Heartbeat(s, 0,
			&kmsg.BrokerHeartbeatRequest{BrokerID: 2, BrokerEpoch: 2, WantShutdown: true})
		fenced := v.with(records).Image.Broker(2).Fenced
		if want := applied == 9; r.ShouldShutdown != want || fenced != want {
			t.Errorf("offset %d: granted %v, fenced %v", applied, r.ShouldShutdown, fenced)
		}
	}
}

func TestKafkaAfterADurableBrokerNeedsACleanShutdown(t *testing.T) {
	c := withEligible(t, 2)
	for previous, want := range map[int64]bool{-1: true, 2: false} {
		q := &kmsg.BrokerRegistrationRequest{BrokerID: 2, PreviousBrokerEpoch: previous,
			Features: []kmsg.BrokerRegistrationRequestFeature{
				{Name: MetadataVersionFeature, MaxSupportedVersion: 21}}}
		if got := c.view.RestartsUncleanly(q); got != want {
			t.Errorf("previous epoch %d: unclean is %v", previous, got)
		}
	}
}

func TestTheELRStaysOffInAClusterFromKafka(t *testing.T) {
	for _, trace := range []record.Record{&record.RegisterControllerRecord{ControllerID: 7},
		&record.FeatureLevelRecord{Name: MetadataVersionFeature, Level: 25}} {
		c := newThreeBrokers(t)
		if c.apply(trace); len(BootstrapCluster(c.view.Image)) != 0 {
			t.Errorf("the feature is enabled despite %+v", trace)
		}
	}
}

func TestKafkaBrokersNeedGroupVersionForTheConsumerProtocol(t *testing.T) {
	v := View{Image: image.Empty()}.with([]record.Record{
		&record.RegisterBrokerRecord{BrokerID: 1, BrokerEpoch: 1, Features: kafka39Features()}})
	for change, want := range map[record.Record]bool{
		&record.NoOpRecord{}: false,
		&record.FeatureLevelRecord{Name: GroupVersionFeature, Level: 1}:                 true,
		&record.RegisterBrokerRecord{BrokerID: 1, BrokerEpoch: 2, Features: Features()}: true,
	} {
		if got := ConsumerGroupsEnabled(v.with([]record.Record{change}).Image); got != want {
			t.Errorf("after %T: %v", change, got)
		}
	}
}

// The last heartbeat of a process may arrive after its successor has registered.
func TestALateHeartbeatDoesNotShutDownTheNextProcess(t *testing.T) {
	v := View{Image: image.Empty(), Next: 10}.with([]record.Record{
		&record.RegisterBrokerRecord{BrokerID: 1, BrokerEpoch: 5}})
	s := NewSessions(0, time.Second, v.Image)
	records, r := v.Heartbeat(s, 0,
		&kmsg.BrokerHeartbeatRequest{BrokerID: 1, BrokerEpoch: 2, WantShutdown: true})
	if code := kafka.ErrorCode(r.ErrorCode); code != kafka.ErrStaleBrokerEpoch || len(records) > 0 {
		t.Errorf("got %v and %d records, want STALE_BROKER_EPOCH and none", code, len(records))
	}
}
