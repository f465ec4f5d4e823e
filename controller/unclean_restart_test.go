package controller

import (
	"fmt"
	"testing"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/record"
	"odradek/core/protocol/dirstate"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func (c *threeBrokers) registerWith(id kafka.BrokerID, features ...string) {
	r := &record.RegisterBrokerRecord{BrokerID: id, BrokerEpoch: kafka.BrokerEpoch(id),
		LogDirs: []record.UUID{{15: 100 + byte(id)}}}
	for _, name := range features {
		r.Features = append(r.Features, record.Feature{Name: name, Max: 1})
	}
	c.apply(r)
}

func TestRestartsUncleanly(t *testing.T) {
	const durable, background, unregistered = 2, 3, 9
	c := withEligible(t, durable)
	for name, test := range map[string]struct {
		broker   int32
		previous int64
		unclean  bool
	}{
		"matching epoch":                 {background, 3, false},
		"old disk":                       {durable, 1, true},
		"disk newer than the metadata":   {durable, 7, false},
		"older version, was durable":     {durable, -1, false},
		"older version, was not durable": {background, -1, true},
		"journals removed":               {durable, 0, true},
		"unregistered, complete":         {unregistered, 5, false},
		"unregistered, crashed":          {unregistered, 0, true},
	} {
		// The new process registers DurableFeature, which must not matter: only the old process could
		// have lost records.
		q := &kmsg.BrokerRegistrationRequest{BrokerID: test.broker, PreviousBrokerEpoch: test.previous,
			Features: []kmsg.BrokerRegistrationRequestFeature{{Name: DurableFeature}}}
		if got := c.view.RestartsUncleanly(q); got != test.unclean {
			t.Errorf("%s: unclean is %v", name, got)
		}
	}
}

// inRecovery returns a cluster whose partition needs unclean recovery: broker 1, the last member of
// its ISR, has restarted uncleanly. Broker 1 registers with the given features.
func inRecovery(t *testing.T, features ...string) *threeBrokers {
	c := newThreeBrokers(t)
	c.apply(&record.FeatureLevelRecord{Name: MetadataVersionFeature, Level: MetadataVersionMax})
	c.view.Sessions = NewSessions(0, 0, c.view.Image)
	c.registerWith(1, features...)
	c.registerWith(2, RecoveryFeature) // broker 3 lacks RecoveryFeature
	c.setISR(1)
	c.do("ends", 1)
	c.apply(c.view.excludeUnclean(1, c.view.Image.Broker(1).LogDirs)...)
	c.do("returns", 1)
	return c
}

func TestUncleanRecoveryComparesLogs(t *testing.T) {
	for name, test := range map[string]struct {
		last, other LogReport
		oldDisk     bool
		leader      kafka.BrokerID
	}{
		"tie":                  {LogReport{1, 0, 0, 9, 0}, LogReport{1, 0, 0, 9, 0}, false, 1},
		"longer":               {LogReport{1, 0, 0, 5, 0}, LogReport{1, 0, 0, 9, 0}, false, 2},
		"longer, older epoch":  {LogReport{2, 4, 0, 5, 0}, LogReport{1, 0, 0, 9, 0}, false, 1},
		"continued":            {LogReport{1, 0, 0, 5, 0}, LogReport{2, 5, 0, 6, 0}, false, 2},
		"diverged":             {LogReport{1, 0, 0, 5, 0}, LogReport{2, 4, 0, 6, 0}, false, 1},
		"diverged, old disk":   {LogReport{1, 0, 0, 5, 0}, LogReport{2, 4, 0, 6, 0}, true, 2},
		"all records deleted":  {LogReport{-1, -1, 9, 9, 0}, LogReport{1, 0, 0, 9, 0}, false, 1},
		"other is corrupt":     {LogReport{1, 0, 0, 5, 0}, LogReport{End: -1}, false, 1},
		"candidate is corrupt": {LogReport{End: -1}, LogReport{1, 0, 0, 5, 0}, false, -1},
	} {
		c := inRecovery(t, RecoveryFeature)
		if test.oldDisk {
			c.registerWith(1, RecoveryFeature, DurableFeature)
		}
		for i, report := range []LogReport{test.last, test.other} {
			c.report(kafka.BrokerID(i+1), report)
		}
		if got := c.partition().Leader; got != test.leader {
			t.Errorf("%s: leader %d, want %d", name, got, test.leader)
		}
	}
}

func (c *threeBrokers) report(from kafka.BrokerID, report LogReport) {
	p := kmsg.AlterPartitionRequestTopicPartition{LeaderEpoch: int32(c.partition().LeaderEpoch)}
	report.AttachTo(&p)
	if change, _ := c.view.alterPartition(from, c.view.Image.Topic("t"), &p); change != nil {
		c.apply(change)
	}
}

// The two logs diverge at offset 4, where broker 2 has the higher epoch.
func TestSeveralCandidatesKeepWhatIsKnownToBeCommitted(t *testing.T) {
	for committed, want := range map[[2]kafka.Offset]kafka.BrokerID{{4, 4}: 2, {5, 4}: 1, {5, 5}: 2} {
		c := inRecovery(t, RecoveryFeature)
		change := record.NewPartitionChange(c.view.Image.Topic("t").ID, 0)
		change.LastKnownELR = []kafka.BrokerID{1, 2}
		c.apply(change)
		c.report(1, LogReport{LastEpoch: 1, End: 9, HighWatermark: committed[0]})
		c.report(2, LogReport{LastEpoch: 2, EpochStart: 4, End: 6, HighWatermark: committed[1]})
		if got := c.partition().Leader; got != want {
			t.Errorf("high watermarks %v: leader %d, want %d", committed, got, want)
		}
	}
}

// A fork at a level below eligibleFrom records no candidates, and the level may then be raised.
func TestRecoveryWithoutCandidatesAwaitsEveryReport(t *testing.T) {
	c := inRecovery(t, RecoveryFeature)
	change := record.NewPartitionChange(c.view.Image.Topic("t").ID, 0)
	change.LastKnownELR = []kafka.BrokerID{}
	c.apply(change)
	for range 2 {
		c.report(1, LogReport{LastEpoch: 1, End: 5})
		c.view.Now = c.view.Now.Plus(RecoveryTimeout)
	}
	c.report(2, LogReport{LastEpoch: 1, End: 9})
	if c.partition().Leader != 2 {
		t.Error(c.state())
	}
}

func TestLastCandidateWithoutRecoveryFeatureIsElected(t *testing.T) {
	if c := inRecovery(t); c.partition().Leader != 1 {
		t.Error(c.state())
	}
}

func TestUncleanRestartWithoutTheDirectory(t *testing.T) {
	for _, durable := range []bool{false, true} {
		c := newThreeBrokers(t)
		c.apply(&record.FeatureLevelRecord{Name: MetadataVersionFeature, Level: MetadataVersionMax})
		if c.registerWith(1, RecoveryFeature); durable {
			c.registerWith(1, RecoveryFeature, DurableFeature)
		}
		c.doWithDir(1, "assigns", 101)
		c.setISR(1)
		c.do("ends", 1)
		c.apply(c.view.excludeUnclean(1, directoryIDs(numberedDirs(111)))...)
		if NeedsRecovery(c.partition()) == durable {
			t.Errorf("durable is %v: %s", durable, c.state())
		}
	}
}

func TestClusterGrownFromOneNodeGetsTheELR(t *testing.T) {
	c := newThreeBrokers(t)
	if len(BootstrapCluster(c.view.Image)) != 1 {
		t.Error("the feature stays off")
	}
	if c.registerWith(1, EligibleFeature); len(BootstrapCluster(c.view.Image)) != 0 {
		t.Error("an operator cannot turn the feature off")
	}
}

func TestFullDiskMovesCoordinatorAndKeepsMinISR(t *testing.T) {
	c, id, all := newThreeBrokers(t), kafka.TopicID{2}, []kafka.BrokerID{1, 2, 3}
	c.apply(&record.TopicRecord{Name: kafka.TransactionStateTopic, TopicID: id},
		&record.PartitionRecord{TopicID: id, Replicas: all, ISR: all, Leader: 1,
			Directories: c.partition().Directories},
		&record.ConfigRecord{ResourceType: record.TopicResource, Value: kmsg.StringPtr("3"),
			ResourceName: kafka.TransactionStateTopic, Name: config.MinInsyncReplicas})
	full := dirstate.Report{{Name: dirstate.AllDirs, State: dirstate.Full}}
	c.view.Sessions = &Sessions{reports: map[kafka.BrokerID]dirstate.Report{1: full, 2: full, 3: nil}}
	c.apply(c.view.RelieveFullBrokers()...)
	c.apply(c.view.PreferLeaders()...)
	p := c.view.Image.Partition(kafka.TopicPartition{Topic: id})
	if got := fmt.Sprint(p.Leader, p.ISR, c.partition().ISR); got != "3 [1 2 3] [3]" {
		t.Errorf("leader and ISR of the internal topic, ISR of the other: %s", got)
	}
}
