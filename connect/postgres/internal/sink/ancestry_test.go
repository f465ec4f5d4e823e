package sink

import (
	"fmt"
	"testing"

	"odradek/connect"
	"odradek/connect/internal/extension"
	"odradek/dev/testkit/suite"
)

// restoredAt returns a group's offset after a restore of its topic up to end.
func restoredAt(group connect.SinkOffset, end int64) connect.SinkOffset {
	ancestors := append(extension.Ancestors(group), connect.Ancestor{TopicID: group.TopicID, End: end})
	group.Ancestry = &connect.Ancestry{Ancestors: ancestors, GroupTopicID: ancestors[0].TopicID}
	group.TopicID[0]++
	group.Offset = min(group.Offset, end)
	return group
}

func TestRestoredTopicContinuesAtTheDatabasesOffset(t *testing.T) {
	d := newDatabase(t, simpleTable)
	for _, end := range []int64{0, 1, 3, 4, 5} {
		for commit := range 3 {
			settings := fmt.Sprintf("%s name=c%d-%d", replicate, end, commit)
			s := d.open(settings)
			s.sink.task.Deployment = "lost"
			commits := []connect.SinkOffset{s.group}
			for range 2 {
				s.write(flat(1, "{}"), flat(2, "{}"))
				suite.NoError(t, s.checkpoint())
				commits = append(commits, s.group)
			}
			s.sink.Close()

			s = d.connect(settings)
			s.sink.task.Deployment = "restored"
			lost := false
			s.sink.task.OnLoss = func(string, error) { lost = true }
			suite.NoError(t, s.resume(restoredAt(restoredAt(commits[commit], end), end+1)))
			if s.next != min(end, 4) || lost != (end < 4) {
				t.Errorf("%s: resumed at %d, loss %t", settings, s.next, lost)
			}
			s.write(flat(3, "{}"), flat(4, "{}"))
			s.expectRestartAt(s.next).sink.Close()
		}
	}
}

func TestLostRecordsKeepTheirCoordinates(t *testing.T) {
	d := newDatabase(t, "")
	s := d.open("primary.key.mode=kafka insert.mode=upsert schema.evolution=basic")
	s.write(flat(0, `{"v":"kept"}`), flat(0, `{"v":"lost"}`))
	s.group = restoredAt(s.group, 1)
	for range 2 {
		_, err := s.restart()
		s.expectStop(err, true, "offsets 1 to 1")
	}
	d.rows("CREATE TABLE lost AS SELECT * FROM t WHERE __connect_offset >= 1; " +
		"DELETE FROM t WHERE __connect_offset >= 1")
	s.group.Offset = 1
	suite.NoError(t, alterOffsets(t.Context(), s.sink.task, []connect.SinkOffset{s.group}))
	s = s.expectRestartAt(1)
	s.write(flat(0, `{"v":"new"}`))
	d.expect("SELECT v FROM t ORDER BY __connect_offset", "[kept] [new]")

	s.next++ // the loss of only a transaction marker is harmless
	suite.NoError(t, s.checkpoint())
	s.group = restoredAt(s.group, 2)
	s.expectRestartAt(2)
}

func TestRowsOfLostRecordsCannotBeReplayed(t *testing.T) {
	d := newDatabase(t, simpleTable)
	s := d.open(replicate)
	s.write(flat(1, "{}"), flat(2, "{}"))
	s.group = restoredAt(s.group, 1)
	s = s.expectRestartAt(1)
	d.rows("DROP TABLE t; " + simpleTable)
	s.expectStop(s.checkpoint(), true, "a restore of the topic has lost")
}

func TestRestoreReplacesAnEmptyTopic(t *testing.T) {
	d := newDatabase(t, simpleTable)
	s := d.open(replicate)
	s.write(flat(1, "{}"), flat(2, "{}"))
	d.openAt(replicate, 9, connect.NoOffset)
	s.group = restoredAt(s.group, 3)
	s.expectRestartAt(2)
}

func TestLostRecordsKeepAnInsertedOffset(t *testing.T) {
	s := newDatabase(t, "").open(`primary.key.mode=record_value primary.key.fields=kafkaOffset
		insert.mode=upsert schema.evolution=basic transforms=i transforms.i.offset.field=kafkaOffset
		transforms.i.type=org.apache.kafka.connect.transforms.InsertField$Value`)
	s.write(flat(0, `{"v":"kept"}`), flat(0, `{"v":"lost"}`))
	s.group = restoredAt(s.group, 1)
	_, err := s.restart()
	s.expectStop(err, true, "offsets 1 to 1")
}
