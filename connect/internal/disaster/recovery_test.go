package disaster

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/internal/testing/suite"
	"odradek/internal/tiered/remote"
	"odradek/internal/tiered/repair"
)

// losePartition deletes the log of a topic's partition 0, and recovers it in place.
func (s *site) losePartition(topic string) {
	s.Helper()
	s.Kill(1)
	s.undoUploads()
	suite.NoError(s, os.RemoveAll(filepath.Join(s.Dir(1), topic+"-0")))
	s.Restart(1)
	client := s.client()
	recoverPartition := func(t *task.Task, l link) error {
		l.client = client
		c := repair.Client{Bucket: &remote.Bucket{Store: l, Random: l}, Cluster: l,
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
		return recovery.Await(t, timeout)
	}
	s.eventually(func() error {
		return s.inTask(config.RemoteStorage{URL: "file://" + s.store}, recoverPartition)
	})
}

func TestSourceRepairsARecoveredPartition(t *testing.T) {
	for _, lost := range []string{"lines", offsetTopic} {
		t.Run(lost, func(t *testing.T) {
			s := begin(t)
			in := s.newFile("lines", 1, tiered)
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
	s := begin(t)
	s.CreateTopic("t", 1, tiered)
	dir := t.TempDir()
	sink := func(name string) *process {
		return s.run("name="+name, "connector.class=file-sink", "topics=t",
			"file="+filepath.Join(dir, name))
	}
	expect := func(name, want string) {
		t.Helper()
		suite.Await(t, timeout, want+" in "+name, func() bool {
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
	for _, p := range []*process{running, stopped} {
		p.awaitLog("t-0 was recovered from the bucket without any records that it had from offset 1")
		p.stop()
		if count := strings.Count(p.log.String(), "data was lost"); count != 1 {
			t.Errorf("the sink has reported %d losses", count)
		}
	}
}
