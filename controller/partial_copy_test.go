package controller

import (
	"testing"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/record"
)

// addPartialCopy starts to replace broker 3 with broker 4, which becomes the first replica.
func (c *threeBrokers) addPartialCopy() {
	c.apply(c.view.move(kafka.TopicID{1}, 0, c.partition(), []kafka.BrokerID{4, 1, 2}))
}

func (c *threeBrokers) allowUnclean() {
	c.apply(&record.ConfigRecord{ResourceType: record.TopicResource, ResourceName: "t",
		Name: config.UncleanLeaderElection, Value: new("true")})
}

func TestUncleanElectionDuringAReassignment(t *testing.T) {
	type ends = map[kafka.BrokerID]kafka.Offset
	for name, test := range map[string]struct {
		reported              ends
		alone                 bool
		bySetting, byOperator kafka.BrokerID
	}{
		"no reports":                 {nil, false, 2, 2},
		"only the copy has reported": {ends{4: 5}, false, 2, 2},
		"the original is longer":     {ends{2: 9, 4: 5}, false, 2, 2},
		"the copy is longer":         {ends{2: 3, 4: 5}, false, 4, 4},
		"the original is empty":      {ends{2: 0}, false, 4, 4},
		"only the copy is left":      {ends{4: 5}, true, kafka.NoBroker, 4},
	} {
		for i, want := range []kafka.BrokerID{test.bySetting, test.byOperator} {
			c := newThreeBrokers(t)
			c.view.Sessions = NewSessions(0, 0, c.view.Image)
			c.addPartialCopy()
			c.setISR(1)
			c.do("ends", 3)
			c.do("ends", 1)
			if test.alone {
				c.do("ends", 2)
			}
			for id, end := range test.reported {
				c.report(id, LogReport{End: end})
			}
			e := &election{view: c.view, kind: uncleanElection, automatic: i == 0}
			e.elect(c.view.Image.Topic("t"), 0)
			c.apply(e.records...)
			if c.partition().Leader != want {
				t.Errorf("%s, automatic %v: %s, want leader %d", name, e.automatic, c.state(), want)
			}
		}
	}
}

func TestPartialCopyThatIsLongerThanAnOriginalOutranksAnUnknownLog(t *testing.T) {
	c := newThreeBrokers(t)
	c.view.Sessions = NewSessions(0, 0, c.view.Image)
	c.addPartialCopy()
	c.setISR(1)
	c.do("ends", 1)
	c.report(2, LogReport{End: 3})
	c.report(4, LogReport{End: 5})
	e := &election{view: c.view, kind: uncleanElection}
	e.elect(c.view.Image.Topic("t"), 0)
	c.apply(e.records...)
	if c.partition().Leader != 4 {
		t.Error(c.state())
	}
}

func TestRecoveryTimesOutIfAPartialCopyIsLongerThanAnOriginal(t *testing.T) {
	c := inRecovery(t, RecoveryFeature)
	c.registerWith(4, RecoveryFeature)
	c.addPartialCopy()
	c.do("ends", 1)
	c.allowUnclean()
	c.report(2, LogReport{End: 3})
	c.view.Now = c.view.Now.Plus(RecoveryTimeout / 2)
	c.report(4, LogReport{End: 5})
	if c.partition().Leader != kafka.NoBroker {
		t.Fatalf("before the timeout: %s", c.state())
	}
	c.view.Now = c.view.Now.Plus(RecoveryTimeout)
	c.report(4, LogReport{End: 5})
	if c.partition().Leader != 4 {
		t.Error(c.state())
	}
}

func TestFencingElectsAnOriginalReplica(t *testing.T) {
	c := newThreeBrokers(t)
	c.allowUnclean()
	c.addPartialCopy()
	c.setISR(1)
	c.do("ends", 1)
	if c.partition().Leader != 2 {
		t.Error(c.state())
	}
}

func TestRecoveryComparesAPartialCopyWithTheLastCandidate(t *testing.T) {
	for end, want := range map[kafka.Offset]kafka.BrokerID{9: 1, 3: 4} {
		c := inRecovery(t, RecoveryFeature)
		c.registerWith(4, RecoveryFeature)
		c.addPartialCopy()
		c.allowUnclean()
		for range 2 {
			c.report(4, LogReport{End: 5})
			c.view.Now = c.view.Now.Plus(RecoveryTimeout)
		}
		c.report(1, LogReport{End: end})
		if c.partition().Leader != want {
			t.Errorf("the last candidate ends at %d: %s", end, c.state())
		}
	}
}
