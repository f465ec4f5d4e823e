package s3

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"

	"odradek/connect"
	"odradek/dev/testkit/suite"
)

// archive runs a sink until partition 0 is archived up to end.
func (f *fixture) archive(settings string, end int64) {
	f.Helper()
	s := f.open(settings)
	suite.NoError(f, s.consume(0, end), s.checkpoint(true))
}

func TestRewindOnAnotherDay(t *testing.T) {
	for _, format := range []string{"", "s3.compression.type=gzip", "s3.compression.type=zstd",
		"format.class=ParquetFormat"} {
		f, settings := newFixture(t), format+" partitioner.class=DailyPartitioner flush.size="
		f.archive(settings+"3", 6)
		f.now = f.now.Add(24 * time.Hour)
		f.committed[0].Offset = 1
		f.archive(settings+"2", 4) // stops within the second object
		f.archive(settings+"2", 8)
		f.expectEachOnce(8)
	}
}

func TestRewindRestoresADeletedObject(t *testing.T) {
	f := newFixture(t)
	f.archive("flush.size=3", 9)
	suite.NoError(t, f.reader.client.RemoveObject(t.Context(), f.reader.bucket,
		f.settings["topics.dir"]+"/t/partition=0/t+0+0000000003.json", minio.RemoveObjectOptions{}))
	f.committed[0] = connect.SinkOffset{}
	suite.NoError(t, f.open("flush.size=2").consume(0, 5)) // leaves an intent
	f.archive("", 10)
	f.expectEachOnce(10)
}

func TestRewindWithOtherContentsHalts(t *testing.T) {
	f := newFixture(t)
	f.archive("flush.size=3", 6)
	f.committed[0].Offset = 1
	err := f.open("").consume(0, 6, func(r *connect.SinkRecord) { r.Value.Data = int64(7) })
	expectError(t, err, true, "first rewind to offset 0")
	expectError(t, f.open("format.class=ParquetFormat").consume(0, 6), true, "offset to 6")
	f.committed[0].Offset = 6
	f.archive("", 7)
	f.expectEachOnce(7)
}

func TestAnotherConnectorWritesItsOwnFormat(t *testing.T) {
	f := newFixture(t)
	other := *f
	f.archive("", 2)
	s := other.open("flush.size=2 s3.compression.type=gzip")
	s.store.writer = "other"
	suite.NoError(t, s.consume(0, 2))
	f.expect("t+0+0.json:[0 1] t+0+0.json.gz:[0 1]")
}

func TestRestartsListNothing(t *testing.T) {
	f := newFixture(t)
	f.archive("flush.size=3", 9)
	f.topicID, f.committed[0] = 1, connect.SinkOffset{} // the old topic's objects need no survey
	f.archive("", 1)
	settings := "flush.size=1 store.url=" +
		f.deny(func(r *http.Request) bool { return r.URL.Query().Has("prefix") })
	suite.NoError(t, f.open(settings).consume(0, 2)) // leaves an intent
	f.archive(settings, 3)
	f.committed[0].Offset = 0
	expectError(t, f.open(settings).consume(0, 1), false, "list s3://")
}

func TestSurveyKeepsOnlyTheNearestEarlierObjects(t *testing.T) {
	v := survey{position: 990, mark: 990}
	for i := range int64(1000) {
		v.add(listedObject{offset: i * 7 % 1000}, time.Time{})
	}
	capacity := cap(v.objects)
	if v.arrange(); capacity > 100 || len(v.objects) != maxCandidates+10 || v.newest.offset != 999 ||
		v.objects[maxCandidates].offset != 990 {
		t.Errorf("got %v with a capacity of %d", v.objects, capacity)
	}
}

func FuzzParseKey(f *testing.F) {
	f.Add("a/t-1-007.keys.json")
	f.Add("a/t-1-2-007.json")
	f.Fuzz(func(t *testing.T, key string) {
		n := naming{delimiter: "-", offsetWidth: 3}
		if _, o, ok := n.parseKey(key, "t"); ok &&
			(n.stemOf(o)+o.suffix.Value() != key || strings.Contains(o.suffix.Value(), "/")) {
			t.Errorf("%q has the stem %q", key, n.stemOf(o))
		}
	})
}

func TestOffsetsFromADiskBackup(t *testing.T) {
	for _, intent := range []bool{false, true} {
		for _, later := range []string{"", "partitioner.class=DailyPartitioner"} {
			f := newFixture(t)
			s := f.open("flush.size=2")
			suite.NoError(t, s.consume(0, 2))
			if !intent {
				suite.NoError(t, s.checkpoint(true))
			}
			backup := f.committed
			f.archive("flush.size=3 "+later, 8)
			f.committed = backup
			s = f.open("")
			if later == "" {
				s.positions[0].Offset++ // retention has deleted the first record
			}
			suite.NoError(t, s.consume(0, 9), s.checkpoint(true))
			f.expectEachOnce(9)
		}
	}
}

func TestRewindOfATopicThatIsRoutedByTime(t *testing.T) {
	for _, later := range []int64{0, 7} { // by the records' times, and by a clock
		f := newFixture(t)
		for _, run := range []struct{ from, to, shift int64 }{{0, 6, 0}, {1, 8, later}} {
			f.committed = [2]connect.SinkOffset{{Offset: run.from}, {Offset: 100 + run.from}}
			route := func(r *connect.SinkRecord) { r.Topic = fmt.Sprint("t-", r.Origin.Offset/2+run.shift) }
			s := f.open("")
			s.task.Reroutes = true
			suite.NoError(t, s.consume(0, run.to, route), s.consume(1, 102, route), s.checkpoint(true))
		}
		if objects := f.objects(); len(objects) != 5 {
			t.Errorf("got %v", objects)
		}
	}
}

func TestRewindAfterAnotherTopicHasWritten(t *testing.T) {
	f := newFixture(t)
	f.archive("", 3)
	other := *f
	other.topicID = 1
	other.archive("", 4)
	f.committed[0].Offset = 1
	f.archive("", 3)
	f.expect("t+0+0.json:[0 1 2] t+0+3.json:[3]")
}

func TestRewindBehindManyObjectsOfAnEarlierTopic(t *testing.T) {
	if seaweed != nil {
		t.Skip("needs modification times in milliseconds")
	}
	const end = maxCandidates + 4
	f := newFixture(t)
	earlier := *f
	earlier.topicID = 1
	earlier.archive("flush.size=1", end)
	f.archive("partitioner.class=DailyPartitioner", end)
	f.committed[0].Offset = end - 1
	f.archive("partitioner.class=DailyPartitioner", end)
	if objects := f.objects(); len(objects) != end+1 {
		t.Errorf("got %v", objects)
	}
}

func TestRewindBehindManyObjectsOfALaterWriter(t *testing.T) {
	const end = maxCandidates + 4
	f := newFixture(t)
	other := *f
	other.topicID = 1
	f.archive("partitioner.class=DailyPartitioner", end)
	other.archive("flush.size=1", end)
	f.committed[0].Offset = end - 1
	f.archive("partitioner.class=DailyPartitioner", end)
	if objects := f.objects(); len(objects) != end+1 {
		t.Errorf("got %v", objects)
	}
}

func TestObjectsThatPrecedeARecordAreNoCandidates(t *testing.T) {
	var objects []listedObject
	for i := range int64(1000) {
		objects = append(objects, listedObject{offset: i, modified: i})
	}
	for since, want := range map[int64]int{0: 1000, 900: 100, 2000: maxCandidates + 1} {
		if got := len(selectCandidates(objects, since)); got != want {
			t.Errorf("since %d: got %d candidates, want %d", since, got, want)
		}
	}
}
