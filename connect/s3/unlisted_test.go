package s3

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"odradek/connect"
	"odradek/connect/internal/extension"
	"odradek/dev/testkit/suite"
)

// gapWorker has found the offsets before end to be deleted.
type gapWorker struct {
	extension.WorkerEvidence
	end int64
}

func (w gapWorker) GapEnd(connect.TopicPartition) int64 { return w.end }

func (f *fixture) denyListing() string {
	return " store.url=" + f.deny(func(r *http.Request) bool { return r.URL.Query().Has("prefix") })
}

// startProcess makes the committed offsets those of another process.
func (f *fixture) startProcess() { f.now = f.now.Add(2 * recentTime) }

func TestWithoutListingAMarkedOffsetContinues(t *testing.T) {
	f := newFixture(t)
	f.archive("", 2)
	for range 2 { // an idle task must keep the mark
		f.startProcess()
		suite.NoError(t, f.open(f.denyListing()).checkpoint(true))
	}
	f.startProcess()
	suite.NoError(t, f.open("flush.size=2"+f.denyListing()).consume(0, 4)) // leaves an intent
	f.startProcess()
	f.archive(f.denyListing(), 6)
	f.expectEachOnce(6)
}

func TestWithoutListingCompactionAfterTheNextRecordIsHarmless(t *testing.T) {
	f := newFixture(t)
	f.archive("", 2)
	f.startProcess()
	s := f.open(f.denyListing())
	s.UseWorker(gapWorker{end: 9})
	suite.NoError(t, s.consume(0, 4), s.checkpoint(true))
	f.expectEachOnce(4)
}

func TestWithoutListingAPossibleDuplicateStopsTheTopic(t *testing.T) {
	for _, c := range []struct {
		settings, want string
		offset, gapEnd int64
	}{
		{"", "0000000002.json exists", 2, 0},
		{"", "deleted or compacted", 2, 3},
		{"", "changed or restored", 3, 0},
		{"partitioner.class=HourlyPartitioner", "the clock", 2, 0},
	} {
		f := newFixture(t)
		f.archive(c.settings, 2)
		backup := f.committed
		f.archive(c.settings, 5)
		f.committed = backup
		f.committed[0].Offset = c.offset
		f.now = f.now.Add(time.Hour)
		for range 2 {
			s := f.open(c.settings + f.denyListing())
			s.UseWorker(gapWorker{end: c.gapEnd})
			s.positions[0].Offset = max(s.positions[0].Offset, c.gapEnd)
			suite.NoError(t, s.checkpoint(false))
			expectError(t, s.consume(0, 6), false, c.want)
			c.want = "allow s3:ListBucket"
			c.gapEnd = 0
		}
		f.archive(c.settings, 6)
		f.expectEachOnce(6)
	}
}

func TestRewindOfARoutedTopicWhoseDirectoriesCanBeListed(t *testing.T) {
	for _, settings := range []string{
		"partitioner.class=DailyPartitioner", "rotate.file.on.partition.change=false flush.size=4",
	} {
		f := newFixture(t)
		settings += " store.url=" + f.deny(func(r *http.Request) bool {
			return r.URL.Query().Get("prefix") == f.settings["topics.dir"]+"/"
		})
		route := func(r *connect.SinkRecord) { r.Topic = fmt.Sprint("t-", r.Origin.Offset/2) }
		for _, end := range []int64{8, 10} {
			f.committed[0].Offset = 0
			f.now = f.now.Add(24 * time.Hour)
			s := f.open(settings)
			s.task.Reroutes = true
			suite.NoError(t, s.consume(0, end, route), s.checkpoint(true))
		}
		f.expectEachOnce(10)
	}
}

func TestUnreadableObjectStopsARewindButNotARestart(t *testing.T) {
	f := newFixture(t)
	f.archive("", 3)
	denied := "store.url=" + f.deny(func(r *http.Request) bool {
		return r.Method == http.MethodHead && strings.HasSuffix(r.URL.Path, "0000000000.json")
	})
	f.startProcess()
	f.archive(denied, 4)
	f.committed[0].Offset = 1
	expectError(t, f.open(denied).consume(0, 4), false, "allow s3:GetObject")
	f.expectEachOnce(4)
}
