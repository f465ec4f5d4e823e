package httpsink

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"odradek/connect"
)

var oldID, newID = [16]byte{1}, [16]byte{2}

// restore restores the topic up to end, with the given commit.
func (w *world) restore(group connect.SinkOffset, end int64) {
	w.group = group
	w.group.Offset = min(group.Offset, end)
	w.topicID = newID
	w.ancestry = &connect.Ancestry{
		GroupTopicID: oldID, Ancestors: []connect.Ancestor{{TopicID: oldID, End: end}}}
}

// New records have the same bodies as the lost ones, so that only the keys tell them apart.
func TestRestoreRepeatsKeysOrHalts(t *testing.T) {
	server := serve(t, http.NotFound)
	values := []string{"a", "b", "c", "d", "e", "f", "g", "h", "i"}
	log := records(nil, "a", "b", "c", "d", "e", "f", "g", "h", "i")
	rapid.Check(t, func(t *rapid.T) {
		size := rapid.IntRange(1, 4).Draw(t, "size")
		w := &world{T: t, keys: map[string]bool{}, topicID: oldID, commits: []connect.SinkOffset{{}}}
		run := func(steps int) error {
			s, err := openSink(server, fmt.Sprint("max.retries=0 batch.max.size=", size))
			checkError(t, err, "")
			w.steps = steps
			return w.run(s, log)
		}
		_ = run(rapid.IntRange(1, 20).Draw(t, "steps")) // it may crash
		sent := int64(len(w.applied))
		end := rapid.Int64Range(0, int64(len(log))).Draw(t, "end")
		w.restore(rapid.SampledFrom(w.commits).Draw(t, "commit"), end)
		committed, err := resumePartition(w.group)
		checkError(t, err, "")
		repeatable := size == 1 || w.group.Offset == end || slices.Contains(committed.ends, end)

		_ = run(rapid.IntRange(1, 5).Draw(t, "steps after the restore"))
		err = run(1000)
		if errors.As(err, new(*connect.HaltError)) && !repeatable {
			checkError(t, run(1000), fmt.Sprintf("from offset %d on", w.group.Offset))
			w.group = connect.SinkOffset{Offset: min(int64(len(w.applied)), end)} // the remedy
			w.ancestry.GroupTopicID = newID
			err = run(1000)
		}
		checkError(t, err, "")
		if want := slices.Concat(values[:sent], values[min(sent, end):]); !slices.Equal(w.applied, want) {
			t.Fatalf("applied %q, want %q", w.applied, want)
		}
	})
}

func TestBatchWithANewRecordHasANewKey(t *testing.T) {
	s := sink{options: &options{}, task: &connect.Task{}}
	items := []item{{origin: connect.Origin{Offset: 0}}, {origin: connect.Origin{Offset: 1}}}
	before := s.newRequest(&partition{resumed: connect.SinkOffset{TopicID: oldID}}, items).key
	for end, same := range []bool{false, false, true} {
		var w world
		w.restore(connect.SinkOffset{}, int64(end))
		p := &partition{resumed: connect.SinkOffset{TopicID: newID, Ancestry: w.ancestry}}
		if after := s.newRequest(p, items).key; (after == before) != same {
			t.Errorf("restored up to %d: the key %s became %s", end, before, after)
		}
	}
}
