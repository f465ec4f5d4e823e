package file

import (
	"fmt"
	"testing"

	"odradek/connect"
	"odradek/connect/internal/extension"
)

func newRestorableFixture(t *testing.T) *fixture {
	f := newFixture(t)
	f.group.TopicID[0] = 1
	f.restart()
	return f
}

// restoreTopic restores the topic up to end in another deployment, with the given group offset.
func (f *fixture) restoreTopic(group connect.SinkOffset, end int64) {
	old := f.group.TopicID
	group.TopicID = [16]byte{old[0] + 1}
	group.Ancestry = &connect.Ancestry{GroupTopicID: old,
		Ancestors: append(extension.Ancestors(f.group), connect.Ancestor{TopicID: old, End: end})}
	group.Offset = min(group.Offset, end)
	f.group = group
	f.deployment += " restored"
}

func TestRestoredTopicContinuesAfterTheFile(t *testing.T) {
	const written = "0\n1\n2\n3\n"
	for end, appended := range map[int64]string{
		0: written + "4\n", 1: "1\n2\n3\n4\n", 3: "3\n4\n", 4: "4\n", 5: "4\n"} {
		for _, group := range []string{"missing", "initial", "older", "current"} {
			t.Run(fmt.Sprint(group, end), func(t *testing.T) {
				f := newRestorableFixture(t)
				groups := map[string]connect.SinkOffset{
					"missing": {Offset: connect.NoOffset}, "initial": {Offset: end, Initial: true}}
				f.writeUntil(2, "0\n1\n")
				f.commit()
				groups["older"] = f.group
				f.writeUntil(4, written)
				f.commit()
				groups["current"] = f.group

				f.restoreTopic(groups[group], end)
				for range 3 { // crashes before and after the first append
					f.restart()
					f.restart()
					f.writeUntil(5, written+appended)
				}
				if f.losses > 1 || (f.losses == 1) != (end < 4) {
					t.Errorf("%d losses were reported", f.losses)
				}
			})
		}
	}
}

func TestTwoRestoresWithTheFirstClustersOffset(t *testing.T) {
	f := newRestorableFixture(t)
	f.writeUntil(3, "0\n1\n2\n")
	f.commit()
	f.restoreTopic(f.group, 1)
	backedUp := f.group
	f.restart()
	f.writeUntil(4, "0\n1\n2\n1\n2\n3\n")
	f.restoreTopic(backedUp, 3)
	f.restoreTopic(f.group, 5)
	f.restart()
	f.writeUntil(5, "0\n1\n2\n1\n2\n3\n3\n4\n")
}

func TestRestoreCompletesAnAppendOfLostRecords(t *testing.T) {
	f := newRestorableFixture(t)
	f.interrupt()
	f.restoreTopic(f.group, 2)
	f.restart()
	f.writeUntil(3, "0\n1\n2\n2\n")
}

func TestOffsetAlteredAfterARestoreApplies(t *testing.T) {
	f := newRestorableFixture(t)
	f.writeUntil(2, "0\n1\n")
	f.restoreTopic(connect.SinkOffset{Offset: 1}, 2)
	f.group.Ancestry.GroupTopicID = f.group.TopicID
	f.restart()
	f.writeUntil(2, "0\n1\n1\n")
}
