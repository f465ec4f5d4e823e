package broker

import (
	"slices"
	"testing"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/replica/storage"
)

// EachBatch starts at the current log start offset and visits each batch once.
func TestEachBatch(t *testing.T) {
	c, _ := newGroupNode(t)
	n := c.node
	for i := range kafka.Offset(5) {
		if code := c.commit(i); code != kafka.None {
			t.Fatal(code)
		}
	}
	_, hosted := n.coordinatorOf("readers")
	read := func(visit func(batch.Batch) error) (err error) {
		n.loop.Spawn("read", func(t *task.Task) { err = storage.EachBatch(t, hosted.Log, 0, visit) })
		n.runUntilIdle()
		return err
	}
	var visited []kafka.Offset
	note := func(b batch.Batch) error {
		visited = append(visited, b.BaseOffset())
		return nil
	}
	if err := read(note); err != nil || !slices.Equal(visited, []kafka.Offset{0, 1, 2, 3, 4}) {
		t.Errorf("all: %v, %v", visited, err)
	}
	if err := hosted.Log.DeleteRecords(3); err != nil {
		t.Fatal(err)
	}
	visited = nil
	if err := read(note); err != nil || !slices.Equal(visited, []kafka.Offset{3, 4}) {
		t.Errorf("after a deletion up to 3: %v, %v", visited, err)
	}
}
