package queue

import (
	"testing"

	"odradek/core/kafka"
	"odradek/core/protocol/ancestry"
)

// restoredAt returns a topic whose ancestors have the IDs 1, 2 and so on.
func restoredAt(ends ...int64) ancestry.Topic {
	topic := ancestry.Topic{ID: [16]byte{9}}
	for i, end := range ends {
		topic.Ancestors = append(topic.Ancestors,
			ancestry.Ancestor{ID: [16]byte{byte(i + 1)}, Ends: []int64{end}})
	}
	return topic
}

func TestRedriveProgressSurvivesRestores(t *testing.T) {
	for id, want := range map[byte]int64{1: 3, 2: 5, 7: 0} {
		got := restoredProgress(restoredAt(3, 6), Location{Offset: 5}, kafka.TopicID{id}.String())
		if got != want {
			t.Errorf("ID %d: got %d, want %d", id, got, want)
		}
	}
}

func TestRestoredDeadLetterOfALostJob(t *testing.T) {
	restores := ancestries{known: map[string]ancestry.Topic{
		"dead": restoredAt(3, 6), "jobs": restoredAt(30, 60), "intact": restoredAt()}}
	for _, c := range []struct {
		letter int64
		topic  string
		job    int64
		lost   bool
	}{
		{2, "jobs", 29, false}, {2, "jobs", 30, true}, {3, "jobs", 30, false},
		{5, "jobs", 60, true}, {6, "jobs", 60, false}, {2, "intact", 30, false},
	} {
		letter := DeadLetter{At: Location{"dead", 0, c.letter}, Source: Location{c.topic, 0, c.job}}
		if lost, err := restores.lostSource(t.Context(), letter); lost != c.lost || err != nil {
			t.Errorf("%+v: got %t, %v", c, lost, err)
		}
	}
}
