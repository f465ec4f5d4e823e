package integration

import (
	"strings"
	"testing"

	"odradek/client/connectapi"
	"odradek/client/gateway"
	"odradek/core/kafka"
	"odradek/dev/testkit/suite"
)

const latest = "consumer.override.auto.offset.reset=latest"

// seek follows the remedy of a sink's halt, for t-0.
func (p *disasterProcess) seek(offset int64) {
	p.alter(offset)
	suite.NoError(p, p.api.Resume(p.Context(), "in"))
}

func (p *disasterProcess) alter(offset int64) {
	changes := []connectapi.Offset{{Offset: map[string]any{"kafka_offset": offset},
		Partition: map[string]any{"kafka_topic": "t", "kafka_partition": 0}}}
	suite.NoError(p, p.api.Stop(p.Context(), "in"))
	suite.NoError(p, p.api.AlterOffsets(p.Context(), "in", connectapi.Offsets{Offsets: changes}))
}

func TestSinkWithoutRestoredOffsetsOrStatusHalts(t *testing.T) {
	for _, reset := range []string{"earliest", "latest"} {
		t.Run(reset, func(t *testing.T) {
			s := newDisasterSite(t)
			s.CreateTopic("t", 1, tieredConfig)
			w := s.worker()
			s.freezeOffsets()
			s.freeze(workerGroup + "-status")
			settings, expect := s.endpoint()
			settings = append(settings, "consumer.override.auto.offset.reset="+reset)
			suite.NoError(t, w.api.Put(t.Context(), "in", settingsOf(settings)))
			s.awaitOffset(0)
			s.produce("t", "a")
			s.awaitOffset(1)
			w.stop()
			s.produce("t", "b")
			s.loseDisk()
			s.restore()
			w = s.worker()
			w.awaitHalt("t-0 was restored up to offset 2")
			w.seek(1)
			expect("a b")

			settings, expect = s.endpoint()
			suite.NoError(t, w.api.Put(t.Context(), "new", settingsOf(append(settings, "name=new"))))
			expect("a b")
		})
	}
}

func TestSurvivingRunThatTheBackupLacksHalts(t *testing.T) {
	s := newDisasterSite(t)
	s.CreateTopic("t", 1, tieredConfig)
	s.produce("t", "a")
	settings, expect := s.endpoint()
	other := s.run(append(settings, "name=other")...) // creates the topics of all runs
	expect("a")
	other.stop()
	s.freezeOffsets()
	for _, topic := range suite.Must(s.gateway.ListTopics()) {
		if strings.HasSuffix(topic.Name, "-configs") || strings.HasSuffix(topic.Name, "-status") {
			s.freeze(topic.Name)
		}
	}
	settings, expect = s.endpoint()
	run := s.run(settings...)
	s.awaitOffset(1)
	s.loseDisk()
	s.restore()
	run.awaitLog("t-0 was restored up to offset 1")
	expect("a")
}

func TestOffsetThatWasAlteredBeforeTheDisasterIsInDoubt(t *testing.T) {
	s := newDisasterSite(t)
	s.CreateTopic("t", 1, tieredConfig)
	settings, expect := s.endpoint()
	w := s.worker(settings...)
	s.produce("t", "a")
	s.awaitOffset(1)
	w.alter(1)
	s.freezeOffsets()
	suite.NoError(t, w.api.Resume(t.Context(), "in"))
	s.produce("t", "b")
	s.awaitOffset(2)
	w.stop()
	s.loseDisk()
	s.restore()
	w = s.worker()
	w.awaitHalt("from offset 1 on")
	w.seek(2)
	s.produce("t", "c")
	expect("a b c")
}

func TestLatestSkipsNothingAfterARecoveryOfTheOffsets(t *testing.T) {
	s := newDisasterSite(t)
	s.CreateTopic("t", 1, tieredConfig)
	w := s.worker()
	s.freezeOffsets()
	settings, expect := s.endpoint()
	suite.NoError(t, w.api.Put(t.Context(), "in", settingsOf(append(settings, latest))))
	w.awaitActive("in")
	s.produce("t", "a")
	s.awaitOffset(1)
	w.stop()
	s.produce("t", "b")
	s.losePartition(kafka.ConsumerOffsetsTopic)
	w = s.worker()
	w.awaitHalt("the group has no offset")
	w.seek(1)
	s.awaitOffset(2)

	suite.NoError(t, w.api.Stop(t.Context(), "in"))
	suite.NoError(t, w.api.ResetOffsets(t.Context(), "in"))
	s.produce("t", "c")
	suite.NoError(t, w.api.Resume(t.Context(), "in"))
	s.awaitOffset(3)
	expect("a b")
}

func TestAlteringOnePartitionLeavesTheOthersInDoubt(t *testing.T) {
	s := newDisasterSite(t)
	s.CreateTopic("t", 2, tieredConfig)
	s.produceTo(gateway.TopicPartition{Topic: "t", Partition: 1}, "a")
	w := s.worker()
	s.freezeOffsets()
	settings, expect := s.endpoint()
	suite.NoError(t, w.api.Put(t.Context(), "in", settingsOf(settings)))
	expect("a")
	w.awaitActive("in")
	w.alter(0)
	w.stop()
	s.losePartition(kafka.ConsumerOffsetsTopic)
	w = s.worker()
	w.seek(0)
	w.awaitHalt("t-1 may have lost commits")
	expect("a")
}
