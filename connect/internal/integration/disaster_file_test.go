package integration

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"odradek/client/gateway"
	"odradek/connect/internal/ledger"
	"odradek/connect/internal/offsets"
	"odradek/dev/testkit/suite"
)

// input is a file, and the topic and settings of its source.
type input struct {
	site     *disasterSite
	file     *os.File
	topic    string
	settings []string
}

func (s *disasterSite) newFile(topic string, partitions int32, configs ...string) *input {
	if partitions > 0 {
		s.CreateTopic(topic, partitions, configs...)
	}
	file := suite.Must(os.Create(filepath.Join(s.TempDir(), "app.log")))
	s.Cleanup(func() { file.Close() })
	return &input{s, file, topic,
		[]string{"connector.class=file-source", "file=" + file.Name(), "topic=" + topic}}
}

func (in *input) write(line string) { suite.Must(fmt.Fprintln(in.file, line)) }

// commit appends space-separated lines, and waits for each to reach the topic.
func (in *input) commit(lines string) {
	in.site.Helper()
	for line := range strings.FieldsSeq(lines) {
		before := len(in.site.read(in.topic))
		in.write(line)
		suite.Await(in.site, disasterTimeout, "line "+line,
			func() bool { return len(in.site.read(in.topic)) > before })
	}
}

func TestSurvivingWorkerRepairsEitherSide(t *testing.T) {
	s := newDisasterSite(t)
	in := s.newFile("lines", 2, tieredConfig)
	w := s.worker(in.settings...)
	in.commit("a b")
	s.freeze("lines")
	in.commit("c c d")
	s.loseDisk()
	in.write("e")
	w.awaitLog("tasks are stopped until the cluster is restored")
	if topics := suite.Must(s.gateway.ListTopics()); len(topics) > 0 {
		t.Fatalf("the worker has created %v in the empty cluster", topics)
	}
	s.restore()
	s.expect("lines", "a b c c d e")

	s.freeze(offsetTopic)
	in.commit("f g")
	s.loseDisk()
	s.restore()
	in.write("h")
	s.expect("lines", "a b c c d e f g h")
	if strings.Contains(w.log.String(), "data was lost") {
		t.Error("the worker has reported a loss")
	}
}

func TestRunsThatShareATopicWriteOnlyTheirOwnLostRecords(t *testing.T) {
	s := newDisasterSite(t)
	first, second := s.newFile("lines", 1, tieredConfig), s.newFile("lines", 0)
	s.run(first.settings...)
	s.run(append(second.settings, "name=second")...)
	first.commit("a")
	second.commit("b c")
	s.freeze("lines")
	first.commit("c")
	s.loseDisk()
	s.restore()
	s.expect("lines", "a b c c")
	second.write("d")
	s.expect("lines", "a b c c d")
}

func TestFreshWorkerRefillsAnUntieredTopicAfterTwoRestores(t *testing.T) {
	s := newDisasterSite(t)
	in := s.newFile("lines", 1)
	w := s.worker(in.settings...)
	in.commit("a b")
	w.stop()
	s.loseDisk()
	s.restore()
	s.loseDisk()
	s.worker()
	s.restore()
	in.write("c")
	s.expect("lines", "a b c")
}

func TestOutputRestoredByName(t *testing.T) {
	s := newDisasterSite(t)
	in := s.newFile("lines", 1, tieredConfig)
	s.worker(in.settings...)
	in.commit("a")
	s.freeze("lines")
	in.commit("b")
	s.awaitUploads()
	suite.Must(s.admin().DeleteTopic(t.Context(), "lines"))
	s.undoUploads()
	s.restore("lines")
	in.write("c")
	s.expect("lines", "a b c")
}

func TestSourceThatCannotRepeatHalts(t *testing.T) {
	s := newDisasterSite(t)
	in := s.newFile("lines", 1, tieredConfig)
	w := s.worker(in.settings...)
	in.commit("a")
	s.freeze("lines")
	in.commit("b")
	w.stop()
	suite.NoError(t, os.WriteFile(in.file.Name(), []byte("x\ny\nz\n"), 0o600))
	s.loseDisk()
	s.restore()
	w = s.worker()
	w.awaitHalt("lines-0 has lost offsets")
	s.expect("lines", "a")
	w.accept()
	s.expect("lines", "a x y z")
}

func TestOffsetsWithoutALedgerHalt(t *testing.T) {
	s := newDisasterSite(t)
	s.CreateTopic(offsetTopic, 1, "cleanup.policy=compact") // the worker has it backed up
	in := s.newFile("lines", 1, tieredConfig)
	w := s.worker(in.settings...)
	in.commit("a")
	w.stop()
	producer := suite.Must(s.gateway.NewProducer(gateway.ProducerConfig{Timeout: disasterTimeout}))
	defer producer.Close()
	stored := suite.Must(offsets.Read(s.gateway, offsetTopic, "in", disasterTimeout))
	for _, deletion := range ledger.Discard(stored) {
		deletion.Record.Timestamp = s.gateway.Now().UnixMilli()
		producer.Send(deletion.Partition, deletion.Record)
	}
	suite.NoError(t, producer.Commit(gateway.Generation{}, nil).Err)
	s.loseDisk()
	s.restore()
	in.write("b")
	w = s.worker()
	w.awaitHalt("as by version 0.4")
	w.accept()
	s.expect("lines", "a b")
}

func TestOffsetsThatWereNotBackedUpHalt(t *testing.T) {
	for _, lost := range [][]string{{offsetTopic}, {offsetTopic, workerGroup + "-configs"}} {
		t.Run(strings.Join(lost, ","), func(t *testing.T) {
			s := newDisasterSite(t)
			for _, topic := range lost {
				s.CreateTopic(topic, 1, "cleanup.policy=compact", "state.kind=none")
			}
			in := s.newFile("lines", 1, tieredConfig)
			w := s.worker(in.settings...)
			in.commit("a")
			w.stop()
			s.loseDisk()
			s.restore()
			w = s.worker(in.settings...)
			w.awaitHalt("fleet-offsets was not backed up")
			s.expect("lines", "a")
			w.reset()
			s.expect("lines", "a a")
		})
	}
}

func TestSourceThatRanBeforeTheRestoreHalts(t *testing.T) {
	s := newDisasterSite(t)
	in := s.newFile("lines", 1)
	w := s.worker(in.settings...)
	in.commit("a b")
	w.stop()
	s.loseDisk()
	w = s.worker(in.settings...)
	s.expect("lines", "a b")
	w.stop()
	// The restore asks for this, but keeps the untiered topic.
	suite.Must(s.admin().DeleteTopics(t.Context(), offsetTopic, workerGroup+"-configs"))
	s.restore()
	in.write("c")
	w = s.worker()
	w.awaitHalt("delete the topic and restart the connector")
	s.expect("lines", "a b")
	suite.Must(s.admin().DeleteTopic(t.Context(), "lines"))
	suite.NoError(t, w.api.RestartTask(t.Context(), "in", 0))
	s.expect("lines", "a b c")
}

// A restore by version 0.4 leaves the records, empty worker topics and no ancestry.
func TestSourceWithoutOffsetsWarnsOfExistingRecords(t *testing.T) {
	const warning = "a source without offsets writes to a topic that is not empty"
	s := newDisasterSite(t)
	in := s.newFile("lines", 1)
	s.produce("lines", "a")
	w := s.worker(in.settings...)
	in.commit("a")
	w.awaitLog(warning)
	w.reset()
	s.expect("lines", "a a a")
	if strings.Count(w.log.String(), warning) != 1 {
		t.Error("the source has also warned after a reset")
	}
}
