package s3

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/dev/testkit/suite"
)

// restoreTopic restores the topic up to end a day later, with a commit of partition 0.
func (f *fixture) restoreTopic(group connect.SinkOffset, end int64) {
	f.ancestors = append(f.ancestors, connect.Ancestor{TopicID: [16]byte{f.topicID}, End: end})
	f.topicID++
	f.now = f.now.Add(24 * time.Hour)
	group.Offset = min(group.Offset, end)
	f.committed[0] = group
}

// archiveRestored is like archive, but adds 100 to the records after each restored end.
func (f *fixture) archiveRestored(settings string, end int64) {
	f.Helper()
	s := f.open(settings)
	err := s.consume(0, end, func(r *connect.SinkRecord) {
		r.Value.Data = r.Origin.Offset + 100*int64(s.positions[0].TopicIDAt(r.Origin.Offset)[0])
	})
	suite.NoError(f, err, s.checkpoint(true))
}

func (f *fixture) expectRecords(want string) {
	f.Helper()
	all := slices.Concat(slices.Collect(maps.Values(f.objects()))...)
	slices.Sort(all)
	if got := fmt.Sprint(all); got != "["+want+"]" {
		f.Errorf("got %s, want [%s]", got, want)
	}
}

func TestRestoredTopicContinuesAfterTheArchive(t *testing.T) {
	suite.LongOnly(t)
	added := map[int64]string{0: "100 101 102 103 104 105 106 107", 1: "101 102 103 104 105 106 107",
		3: "103 104 105 106 107", 4: "104 105 106 107", 6: "106 107", 7: "6 107"}
	for _, partitioner := range []string{"Default", "Daily"} {
		settings := "partitioner.class=" + partitioner + "Partitioner flush.size="
		for end, want := range added {
			for commit := range 5 {
				t.Run(fmt.Sprint(partitioner, end, commit), func(t *testing.T) {
					f := newFixture(t)
					commits := []connect.SinkOffset{{Offset: connect.NoOffset}}
					s := f.open(settings + "3")
					for _, next := range []int64{3, 6} {
						suite.NoError(t, s.consume(0, next))
						intent := f.committed[0]
						suite.NoError(t, s.checkpoint(false))
						commits = append(commits, intent, f.committed[0])
					}
					f.restoreTopic(commits[commit], end)
					f.archiveRestored(settings+"2", 5)
					f.archiveRestored(settings+"2", 8)
					f.expectRecords("0 1 2 3 4 5 " + want)
					if (f.losses > 0) != (end < 6) {
						t.Errorf("%d losses were reported", f.losses)
					}
				})
			}
		}
	}
}

func TestTwoRestoresWithoutOffsets(t *testing.T) {
	f := newFixture(t)
	f.archive("flush.size=2", 4)
	f.restoreTopic(f.committed[0], 2)
	f.archiveRestored("flush.size=3", 6)
	f.restoreTopic(connect.SinkOffset{Offset: connect.NoOffset}, 4)
	f.archiveRestored("flush.size=1", 6)
	f.expectRecords("0 1 2 3 102 103 104 105 204 205")
}

func TestRestoreDuringABatchOfSeveralObjectsHalts(t *testing.T) {
	f := newFixture(t)
	const settings = "store.kafka.keys=true keys.format.class=JsonFormat flush.size=3"
	keyed := func(r *connect.SinkRecord) { r.Key = data.Value{Data: r.Origin.Offset} }
	suite.NoError(t, f.open(settings).consume(0, 3, keyed))
	remove := func(extension string) {
		key := f.settings["topics.dir"] + "/t/partition=0/t+0+0000000000" + extension
		suite.NoError(t,
			f.reader.client.RemoveObject(t.Context(), f.reader.bucket, key, minio.RemoveObjectOptions{}))
	}
	remove(".json") // as if its upload had not completed
	f.restoreTopic(connect.SinkOffset{}, 2)
	expectError(t, f.open(settings).consume(0, 3, keyed), true, "move away")
	remove(".keys.json")
	suite.NoError(t, f.open(settings).consume(0, 3, keyed))
	f.expectRecords("0 0 1 1 2 2")
}

func TestRestoredIntentWhoseManifestIsGone(t *testing.T) {
	f := newFixture(t)
	f.archive("", 3)
	intent := fmt.Sprintf(`{"bucket":%q,"manifest":"gone"}`, f.reader.bucket)
	f.restoreTopic(connect.SinkOffset{Metadata: intent}, 3)
	f.archiveRestored("", 4)
	f.expectRecords("0 1 2 103")
}

func TestOffsetsFromADiskBackupOnAnotherDay(t *testing.T) {
	const settings = "partitioner.class=DailyPartitioner flush.size=2"
	for _, intent := range []bool{true, false} {
		f := newFixture(t)
		s := f.open(settings)
		suite.NoError(t, s.consume(0, 2))
		if !intent {
			suite.NoError(t, s.checkpoint(false))
		}
		backup := f.committed
		f.archive(settings, 4)
		f.committed = backup
		f.now = f.now.Add(24 * time.Hour)
		f.archive(settings, 6)
		f.expectEachOnce(6)
	}
}

func TestRecoveredOffsetsAreSurveyed(t *testing.T) {
	for _, kind := range []string{"offset", "intent", "manifest"} {
		f := newFixture(t)
		s := f.open("flush.size=2")
		suite.NoError(t, s.consume(0, 2))
		if kind == "offset" {
			suite.NoError(t, s.checkpoint(false))
		}
		backup := f.committed[0]
		if kind == "manifest" {
			backup.Metadata = fmt.Sprintf(`{"bucket":%q,"manifest":"gone"}`, f.reader.bucket)
		}
		// Only a survey finds objects in another directory.
		f.archive("partitioner.class=DailyPartitioner flush.size=2", 4)
		backup.InDoubtEnd = 4
		f.committed[0] = backup
		f.archive("flush.size=3", 6)
		f.expectEachOnce(6)
	}
}
