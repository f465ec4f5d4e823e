package watermark

import (
	"cmp"
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"odradek/client/gateway"
	_ "odradek/dev/testkit/suite/fixedseed"
)

const topic = "topic"

// written is a record without its label.
type written struct {
	gateway.Record
	writer    int
	orderTime int64
}

// drawLog interleaves the records of writers whose order times ascend, and are all different.
func drawLog(t *rapid.T, writers int, mixed bool) (log []gateway.Record, all []written) {
	clocks := make([]int64, writers)
	for offset, w := range rapid.SliceOfN(rapid.IntRange(0, writers-1), 10, 80).Draw(t, "writers") {
		clocks[w] += rapid.Int64Range(1, 50).Draw(t, "step")
		r := gateway.Record{Offset: int64(offset), Timestamp: int64(offset % 7), Key: []byte{}}
		if offset%3 == 0 {
			r.Headers = []gateway.Header{{Key: labelKey, Value: []byte("the user's")}, {}}
		}
		all = append(all, written{r, w, clocks[w]*int64(writers) + int64(w)})
		if !mixed || rapid.IntRange(0, 4).Draw(t, "labelled") < 4 {
			(&Labeller{Tag: TagOf(topic), Writer: int32(w)}).Label(&r, all[offset].orderTime)
		}
		log = append(log, r)
	}
	return log, all
}

// A merger returns each record once and in time order, within its memory limit and across restarts.
// With unlabelled records and changes of mode, it still keeps the order of each writer.
//
//soak:random
func TestMerger(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		writers := rapid.IntRange(1, 5).Draw(t, "count")
		mixed := rapid.Bool().Draw(t, "mixed")
		bytesMax := rapid.IntRange(1, 2000).Draw(t, "bytesMax")
		log, want := drawLog(t, writers, mixed)
		end := int64(len(log))
		start := func(position int64, metadata string) *Merger {
			_, progress := CutProgress(metadata, topic)
			m := NewMerger(topic, writers, position, progress)
			m.SetOrdered(!mixed || rapid.Bool().Draw(t, "ordered"))
			m.SetBytesMax(bytesMax)
			m.AddMarks(slices.Repeat([]Mark{{end, Promise{{1, Complete}}}}, writers))
			return m
		}
		var got []written
		for m, steps := start(0, ""), 0; m.Position() < end; steps++ {
			if _, bytes := m.Buffered(); steps > 50_000 || bytes > 2*bytesMax+64*(writers+2) {
				t.Fatalf("%d bytes are queued after %d steps", bytes, steps)
			}
			time, offset, found := m.Head()
			if watermark, _ := m.Watermark(1); !found || (m.Ordered() && watermark < time) {
				from, needed := m.Seek(1)
				if !needed {
					t.Fatal("the merger waits, but needs no batch")
				}
				to := min(from+rapid.Int64Range(1, 20).Draw(t, "batch"), end)
				m.Add(log[from:to], to)
				continue
			}
			r := want[offset]
			m.Peek(offset, &r.Record)
			m.Pop()
			got = append(got, r)
			if rapid.IntRange(0, 9).Draw(t, "restart") == 9 {
				m = start(m.Position(), m.Progress().Encode(topic)+Progress{end}.Encode("other"))
			}
		}
		slices.SortFunc(want, func(a, b written) int { return cmp.Compare(a.orderTime, b.orderTime) })
		if mixed {
			byWriter := func(a, b written) int { return a.writer - b.writer }
			slices.SortStableFunc(got, byWriter)
			slices.SortStableFunc(want, byWriter)
		}
		if !reflect.DeepEqual(got, want) {
			t.Fatalf("got %v, want %v", got, want)
		}
	})
}

// Under steady input a writer is never at the end of its partition. Records must still be released,
// also through a task that has no input and so commits nothing.
func TestTrackerFollowsSteadyInput(t *testing.T) {
	input, middle := gateway.TopicPartition{Topic: "input"}, gateway.TopicPartition{Topic: "middle"}
	var tracker Tracker
	for s := Sample(1); s < 100; s++ {
		tracker.Update(&Snapshot{
			Sample:  s,
			Ends:    map[gateway.TopicPartition]int64{input: int64(s) + 2},
			Commits: map[gateway.TopicPartition]Commit{input: {int64(s), 500}, middle: {0, None}},
			Writers: map[string][]Writer{
				"middle": {{[]gateway.TopicPartition{input}, []int64{0}}},
				topic:    {{[]gateway.TopicPartition{middle}, []int64{0}}},
			},
		})
		got := tracker.Marks(gateway.TopicPartition{Topic: topic})[0].Promise
		if want := (Promise{{s, 500}, {s - 2, Complete}}); s > 2 && !slices.Equal(got, want) {
			t.Fatalf("the promise is %v, want %v", got, want)
		}
	}
}
