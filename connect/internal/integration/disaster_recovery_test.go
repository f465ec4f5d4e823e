package integration

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"odradek/client/admin/tiered"
	"odradek/client/gateway"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/remote"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
)

// losePartition deletes the log of a topic's partition 0, and recovers it in place.
func (s *disasterSite) losePartition(topic string) {
	s.Helper()
	s.Kill(1)
	s.undoUploads()
	suite.NoError(s, os.RemoveAll(filepath.Join(s.Dir(1), topic+"-0")))
	s.Restart(1)
	client := s.client()
	recoverPartition := func(t *task.Task, l link) error {
		l.client = client
		c := tiered.RepairClient{Bucket: &remote.Bucket{Store: l, Random: l}, Cluster: l,
			Now: func() kafka.Timestamp { return kafka.Timestamp(time.Now().UnixMilli()) }}
		partitions, err := c.Describe(t, topic)
		if err != nil {
			return err
		}
		recovery, err := partitions[0].PlanRecovery(t)
		if err != nil {
			return err
		}
		if err := recovery.Start(t); err != nil {
			return err
		}
		return recovery.Await(t, disasterTimeout)
	}
	s.eventually(func() error {
		return s.inTask(config.RemoteStorage{URL: "file://" + s.store}, recoverPartition)
	})
}

func TestSourceRepairsARecoveredPartition(t *testing.T) {
	for _, lost := range []string{"lines", offsetTopic} {
		t.Run(lost, func(t *testing.T) {
			s := newDisasterSite(t)
			in := s.newFile("lines", 1, tieredConfig)
			w := s.worker(in.settings...)
			in.commit("a")
			s.freeze(lost)
			in.commit("b c")
			w.stop()
			s.losePartition(lost)
			s.worker()
			in.write("d")
			s.expect("lines", "a b c d")
		})
	}
}

func TestSinksReportARecoveredPartitionOnce(t *testing.T) {
	s := newDisasterSite(t)
	s.CreateTopic("t", 1, tieredConfig)
	dir := t.TempDir()
	sink := func(name string) *disasterProcess {
		return s.run("name="+name, "connector.class=file-sink", "topics=t",
			"file="+filepath.Join(dir, name))
	}
	expect := func(name, want string) {
		t.Helper()
		suite.Await(t, disasterTimeout, want+" in "+name, func() bool {
			data, _ := os.ReadFile(filepath.Join(dir, name)) // it may not exist yet
			return strings.Join(strings.Fields(string(data)), " ") == want
		})
	}
	running, stopped := sink("running"), sink("stopped")
	s.produce("t", "a")
	expect("stopped", "a")
	stopped.stop()
	s.freeze("t")
	s.produce("t", "b")
	expect("running", "a b")
	s.losePartition("t")
	stopped = sink("stopped")
	s.produce("t", "c")
	expect("running", "a b c")
	expect("stopped", "a c")
	for _, p := range []*disasterProcess{running, stopped} {
		p.awaitLog("t-0 was recovered from the bucket without any records that it had from offset 1")
		p.stop()
		if count := strings.Count(p.log.String(), "data was lost"); count != 1 {
			t.Errorf("the sink has reported %d losses", count)
		}
	}
}

const lostCommits = "__consumer_offsets was recovered"

// endpoint returns the settings of a batching HTTP sink of topic t, and a function that waits until
// it has received exactly the given values.
func (s *disasterSite) endpoint() (settings []string, expect func(string)) {
	received := new(suite.Log)
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if body, err := io.ReadAll(r.Body); err == nil {
			fmt.Fprintf(received, "%s ", body)
		}
	}))
	s.Cleanup(server.Close)
	settings = []string{"connector.class=http-sink", "topics=t", "batch.max.size=10",
		"http.api.url=" + server.URL}
	return settings, func(want string) {
		s.Helper()
		s.eventually(func() error {
			values := strings.FieldsFunc(received.String(), func(r rune) bool { return r < 'a' })
			if strings.Join(values, " ") != want {
				return fmt.Errorf("the endpoint has %v, want [%s]", values, want)
			}
			return nil
		})
	}
}

// freezeOffsets freezes __consumer_offsets, for which awaitUploads does not wait.
func (s *disasterSite) freezeOffsets() {
	topic := s.topic(kafka.ConsumerOffsetsTopic)
	end := suite.Must(s.gateway.ListOffsets(gateway.HighWatermark, topic.All()))[0]
	suite.Await(s, disasterTimeout, "the upload of the offsets", func() bool {
		var m remote.Manifest
		err := s.readObject(remote.ManifestKey(partitionOf(topic, 0)), &m)
		return err == nil && int64(m.End) >= end
	})
	s.freeze(topic.Name)
}

// awaitActive waits until the worker has stored that a connector uses topic t.
func (p *disasterProcess) awaitActive(name string) {
	suite.Await(p, disasterTimeout, "the active topic of "+name, func() bool {
		response := suite.Must(http.Get(p.api.URL + "/connectors/" + name + "/topics"))
		defer response.Body.Close()
		body := suite.Must(io.ReadAll(response.Body))
		return strings.Contains(string(body), `"t"`)
	})
}

// awaitOffset waits until the sink has committed an offset in t-0.
func (s *disasterSite) awaitOffset(want int64) {
	s.Helper()
	suite.Await(s, disasterTimeout, fmt.Sprint("offset ", want), func() bool {
		offsets, err := s.gateway.FetchOffsets("connect-in", s.topic("t").All())
		return err == nil && offsets[0].Offset == want
	})
}

func TestBatchingSinkHaltsAfterItsOffsetsAreRecovered(t *testing.T) {
	for _, state := range []string{"running", "stopped"} {
		t.Run(state, func(t *testing.T) {
			s := newDisasterSite(t)
			s.CreateTopic("t", 1, tieredConfig)
			settings, expect := s.endpoint()
			w := s.worker(settings...)
			s.produce("t", "a")
			s.awaitOffset(1)
			s.freezeOffsets()
			s.produce("t", "b")
			s.awaitOffset(2)
			if state == "stopped" {
				w.stop()
			}
			s.losePartition(kafka.ConsumerOffsetsTopic)
			if state == "stopped" {
				w = s.worker()
			}
			w.awaitHalt("t-0 may have lost commits in __consumer_offsets up to offset 2")
			expect("a b")
			w.accept()
			s.produce("t", "c")
			s.awaitOffset(3)
			expect("a b b c")

			w.stop()
			s.produce("t", "d")
			w = s.worker()
			s.awaitOffset(4)
			w.reset()
			expect("a b b c d a b c d")
			if strings.Contains(w.log.String(), lostCommits) {
				t.Error("the loss was reported again")
			}
		})
	}
}

func TestSinksWhoseFirstCommitsAreLost(t *testing.T) {
	s := newDisasterSite(t)
	s.CreateTopic("t", 1, tieredConfig)
	s.produce("t", "a")
	w := s.worker()
	s.freezeOffsets()
	create := func(name string, settings ...string) {
		suite.NoError(t, w.api.Put(t.Context(), name, settingsOf(append(settings, "name="+name))))
	}
	path := filepath.Join(t.TempDir(), "out")
	expectFile := func(want string) {
		t.Helper()
		suite.Await(t, disasterTimeout, want+" in the file", func() bool {
			data, _ := os.ReadFile(path) // it may not exist yet
			return string(data) == want
		})
	}
	settings, expect := s.endpoint()
	create("in", settings...)
	create("file", "connector.class=file-sink", "topics=t", "file="+path)
	s.awaitOffset(1)
	expectFile("a\n")
	w.awaitActive("in")
	w.awaitActive("file")
	w.stop()
	s.losePartition(kafka.ConsumerOffsetsTopic)
	s.produce("t", "b")
	w = s.worker()
	w.awaitHalt("from offset 0 on")
	expect("a")
	expectFile("a\nb\n")

	settings, expect = s.endpoint()
	create("new", settings...)
	expect("a b")
	if count := strings.Count(w.log.String(), lostCommits); count != 2 {
		t.Errorf("two sinks have reported %d losses", count)
	}
}
