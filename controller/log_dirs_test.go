package controller

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/record"
)

// withTwoDirs gives broker N two log directories: 100+N, which holds its replica, and 110+N.
func withTwoDirs(t *testing.T) *threeBrokers {
	c := withEligible(t)
	c.apply(&record.FeatureLevelRecord{Name: MetadataVersionFeature, Level: MetadataVersionMax})
	for id := range byte(4) {
		c.apply(registrationWith(id+1, 101+id, 111+id))
	}
	return c
}

func registrationWith(id byte, dirs ...byte) *record.RegisterBrokerRecord {
	return &record.RegisterBrokerRecord{BrokerID: kafka.BrokerID(id),
		BrokerEpoch: kafka.BrokerEpoch(id), LogDirs: directoryIDs(numberedDirs(dirs...)),
		Features: []record.Feature{{Name: DurableFeature, Max: 1}, {Name: LogDirsFeature, Max: 1}}}
}

func numberedDirs(numbers ...byte) [][16]byte {
	dirs := [][16]byte{}
	for _, n := range numbers {
		dirs = append(dirs, [16]byte{15: n})
	}
	return dirs
}

// reportDirs sends an ordinary heartbeat, and then a heartbeat with offline and cordoned
// directories. As in the real controller, the second goes to the fast path, Sessions.Renew, first.
// Renew must decline it if the directories have changed.
func (c *threeBrokers) reportDirs(id byte, offline, cordoned [][16]byte) {
	s := NewSessions(0, time.Second, c.view.Image)
	q := &kmsg.BrokerHeartbeatRequest{BrokerID: int32(id), BrokerEpoch: int64(id)}
	c.view.heartbeatWithDirs(s, 0, q)
	q.OfflineLogDirs, q.CordonedLogDirs = offline, cordoned
	if s.Renew(0, c.view.Image, c.view.Image, q) == nil {
		records, _ := c.view.heartbeatWithDirs(s, 0, q)
		c.apply(records...)
	}
}

func (c *threeBrokers) doWithDir(id byte, verb string, dir byte) {
	switch verb {
	case "loses":
		c.reportDirs(id, numberedDirs(dir), nil)
	case "restarts with":
		r := registrationWith(id, dir)
		c.apply(append(c.view.registerDirs(r), r)...)
	case "assigns":
		records, _ := assignReplicasToDirs(c.view, nil, &kmsg.AssignReplicasToDirsRequest{
			BrokerID: int32(id), BrokerEpoch: int64(id),
			Directories: []kmsg.AssignReplicasToDirsRequestDirectory{{ID: [16]byte{15: dir},
				Topics: []kmsg.AssignReplicasToDirsRequestDirectoryTopic{{TopicID: kafka.TopicID{1},
					Partitions: make([]kmsg.AssignReplicasToDirsRequestDirectoryTopicPartition, 1)}}}}})
		c.apply(records...)
	case "is proposed":
		c.proposeISR(append(rawIDs(c.partition().ISR), int32(id))...)
	default:
		c.do(verb, kafka.BrokerID(id))
	}
}

func TestOfflineDirectories(t *testing.T) {
	const lost = 2
	for name, steps := range map[string][]struct {
		broker byte
		verb   string
		dir    byte
		want   string // leader, ISR, ELR, offline replicas
	}{
		"the leader's directory": {{1, "loses", 101, "2 [2 3] [] [1]"},
			{1, "is proposed", 0, "2 [2 3] [] [1]"}, {1, "assigns", 111, "2 [2 3] [] []"},
			{1, "is proposed", 0, "2 [2 3 1] [] []"}},
		"a late assignment": {{1, "loses", 111, "1 [1 2 3] [] []"},
			{1, "assigns", 111, "2 [2 3] [] [1]"}},
		"all directories": {{1, "loses", 111, "1 [1 2 3] [] []"}, {1, "loses", 101, "2 [2 3] [] [1]"}},
		"a lost replica":  {{1, "assigns", lost, "2 [2 3] [] [1]"}},
		"a restart":       {{3, "restarts with", 113, "1 [1 2] [] [3]"}},
		"the last candidates": {{2, "lags", 0, "1 [1 3] [] []"}, {3, "lags", 0, "1 [1] [3] []"},
			{3, "loses", 103, "1 [1] [] [3]"}, {1, "loses", 101, "-1 [1] [] [1 3]"},
			{1, "returns", 0, "-1 [1] [] [1 3]"}, {1, "assigns", 111, "1 [1] [] [3]"}},
	} {
		c := withTwoDirs(t)
		for _, s := range steps {
			c.doWithDir(s.broker, s.verb, s.dir)
			p := c.partition()
			if got := fmt.Sprint(p.Leader, p.ISR, p.ELR, OfflineReplicas(c.view.Image, p)); got != s.want {
				t.Fatalf("%s: %v: got %s", name, s, got)
			}
		}
	}
}

func TestNewReplicaHasNoDirectoryUntilItIsAssigned(t *testing.T) {
	c := withTwoDirs(t)
	c.apply(c.view.move(kafka.TopicID{1}, 0, c.partition(), []kafka.BrokerID{4, 2, 3}))
	p := c.partition()
	if p.Directory(4) != record.UnassignedDirectory() || p.Directory(1)[15] != 101 {
		t.Errorf("directories: %v", p.Directories)
	}
}

func TestCordonedBrokerGetsNoReplicas(t *testing.T) {
	c := withTwoDirs(t)
	for i, step := range []struct {
		cordoned [][16]byte
		accepts  bool
	}{{numberedDirs(104), true}, {numberedDirs(114, 104), false}, {nil, false},
		{numberedDirs(), true}} {
		c.reportDirs(4, nil, step.cordoned)
		problem := c.view.checkAssignment([]kafka.BrokerID{4}, 0)
		if (problem == nil) != step.accepts {
			t.Errorf("step %d: %v", i, problem)
		}
	}
}

func TestACordonOutsideLogDirsIsReported(t *testing.T) {
	c := withTwoDirs(t)
	dir, _, _ := c.view.Layers().BrokerValue(config.LogDir)
	for value, stale := range map[string]bool{"": false, "*": false, dir: false, dir + ",/a": true} {
		c.apply(&record.ConfigRecord{ResourceType: record.BrokerResource, ResourceName: "1",
			Name: config.CordonedLogDirs, Value: &value})
		if err := c.view.CheckOwnCordons(); (err != nil) != stale {
			t.Errorf("%q: %v", value, err)
		}
	}
}
