package worker

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/connect"
	"odradek/connect/file"
	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
)

// produceAt writes records with equal timestamps to the topic "in".
func (f *taskFixture) produceAt(at time.Time, values string) {
	client := f.newClient()
	for v := range strings.FieldsSeq(values) {
		record := &kgo.Record{Topic: "in", Value: []byte(v), Timestamp: at}
		suite.NoError(f, client.ProduceSync(f.ctx, record).FirstErr())
	}
}

// backUp copies the broker's directory, and returns a function that puts the copy back.
func (f *taskFixture) backUp() (restore func()) {
	dir, backup := f.cluster.Dir(1), f.TempDir()
	f.cluster.Stop(1)
	suite.NoError(f, os.CopyFS(backup, os.DirFS(dir)))
	f.cluster.Restart(1)
	return func() {
		f.cluster.Stop(1)
		suite.NoError(f, os.RemoveAll(dir), os.CopyFS(dir, os.DirFS(backup)))
		f.cluster.Restart(1)
	}
}

func TestLogThatIsReplacedWhileTheSinkIsDownHalts(t *testing.T) {
	// The log ends before the last record, at it, at the offset, and after it.
	for _, regrown := range []string{"", "4", "4 5", "4 5 6"} {
		t.Run(regrown, func(t *testing.T) {
			f, now := newTaskFixture(t, nodetest.Topic("in", 1)), time.Now()
			plugin, flushed := newChannelSink()
			f.produceAt(now, "1")
			restore := f.backUp()
			f.produceAt(now, "2 3")
			f.commit(at(3)) // without a witness
			_, stop := f.start(plugin, "topics=in")
			f.await("the adoption", func() bool { return len(f.awaitOffset(3)["in"][0].Metadata) > 100 })
			f.equal(stop(), "<nil>")
			committed := f.awaitOffset(3)

			restore()
			f.produceAt(now, regrown)
			f.commit(committed)
			for range 2 {
				wait, _ := f.start(plugin, "topics=in")
				f.halts(wait(), "in-0: offset 3 was past the end")
			}
			rewound := committed["in"][0]
			rewound.At = 1 // by a tool that keeps the metadata
			f.commit(kadm.Offsets{"in": {0: rewound}})
			f.produceAt(now, "7")
			f.start(plugin, "topics=in")
			f.expect(flushed, strings.Fields(regrown+" 7")...)
		})
	}
}

func TestFileThatIsAheadOfARestoredGroupHaltsDespiteEqualTimestamps(t *testing.T) {
	suite.LongOnly(t)
	f, now := newTaskFixture(t, nodetest.Topic("in", 1)), time.Now()
	path := filepath.Join(t.TempDir(), "out")
	appendUntil := func(values string, offset int64) {
		f.produceAt(now, values)
		_, stop := f.start(file.Sink(), "topics=in", "file="+path)
		f.awaitOffset(offset)
		f.equal(stop(), "<nil>")
	}
	appendUntil("1", 1)
	restore := f.backUp()
	appendUntil("2", 2)
	restore()
	f.produceAt(now, "3 4")
	for _, cause := range []string{"the group had offset 1", "past the end"} {
		wait, _ := f.start(file.Sink(), "topics=in", "file="+path)
		f.halts(wait(), cause)
	}
	f.commit(at(1))
	appendUntil("", 3)
	f.equal(strings.Fields(string(suite.Must(os.ReadFile(path)))), "[1 2 3 4]")
}

func TestRunningSinkComparesTheLogAfterAnInterruption(t *testing.T) {
	for _, replaced := range []bool{false, true} {
		t.Run(fmt.Sprint(replaced), func(t *testing.T) {
			suite.LongOnly(t)
			f, now := newTaskFixture(t, nodetest.Topic("in", 1)), time.Now()
			f.sessionTimeout = time.Minute
			writing, proceed := make(chan string, 1), make(chan struct{})
			plugin, flushed := hookSink{write: func(_ *connect.Task, r connect.SinkRecord) error {
				if string(r.Origin.Value) == "2" {
					writing <- "2"
					<-proceed
				}
				return nil
			}}.plugin()
			wait, _ := f.start(plugin, "topics=in")
			f.produceAt(now, "1")
			f.awaitOffset(1)
			restore := f.backUp()
			f.produceAt(now, "2")
			f.expect(writing, "2")
			if replaced {
				restore()
			}
			f.produceAt(now, "3 4")
			close(proceed)
			if replaced {
				f.halts(wait(), "in-0: offset 2 was past the end")
			} else {
				f.expect(flushed, "1", "2", "3", "4")
			}
		})
	}
}

func TestUncleanElectionHaltsAndNamesTheOffset(t *testing.T) {
	suite.LongOnly(t)
	f := newTaskFixture(t, nodetest.Nodes(3), nodetest.Setting("min.insync.replicas", "1"))
	now := time.Now()
	configs := map[string]*string{"unclean.leader.election.enable": new("true")}
	suite.Must(f.admin.CreateTopic(f.ctx, 1, 2, configs, "in"))
	f.cluster.WaitForISR("in")
	replicas := suite.Must(f.admin.ListTopics(f.ctx, "in"))["in"].Partitions[0].Replicas
	plugin, flushed := newChannelSink()
	_, stop := f.start(plugin, "topics=in")
	f.produceAt(now, "1")
	f.awaitOffset(1)
	f.cluster.Stop(replicas[1])
	f.produceAt(now, "2 3")
	f.expect(flushed, "1", "2", "3")
	f.awaitOffset(3)
	f.equal(stop(), "<nil>")

	f.cluster.Stop(replicas[0])
	f.cluster.Restart(replicas[1])
	f.produceAt(now, "4 3 5") // only the leader epoch distinguishes the last record
	wait, _ := f.start(plugin, "topics=in")
	f.halts(wait(), "replaced them, from offset 1 on")
}
