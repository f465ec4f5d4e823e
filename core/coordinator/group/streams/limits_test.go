package streams_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator/group/streams/internal/topology"
	"odradek/core/kafka"
	"odradek/dev/testkit/suite"
)

func TestMalformedAndOversizedTopologies(t *testing.T) {
	badIndex := parseTopology("in,=")
	badIndex[0].CopartitionGroups[0].SourceTopics[0] = 1
	for want, subtopologies := range map[string][]topology.Subtopology{
		"out of range":       badIndex,
		"defined twice":      slices.Repeat(parseTopology("in"), 2),
		"negative":           parseTopology("<r:-1"),
		"longer than":        {{SubtopologyID: strings.Repeat("x", 256)}},
		"2000 subtopologies": parseTopology(slices.Repeat([]string{"in"}, 2001)...),
		"50000 topics":       parseTopology("in" + strings.Repeat(",>r", 50_000)),
		"4294967294 tasks":   parseTopology("<r:2147483647", "<s:2147483647"),
	} {
		w := newWorld(t)
		w.topology.Subtopologies = subtopologies
		r := w.call(w.request(&client{id: "a"})).(*kmsg.StreamsGroupHeartbeatResponse)
		if kafka.ErrorCode(r.ErrorCode) != kafka.ErrStreamsInvalidTopology ||
			!strings.Contains(*r.ErrorMessage, want) || w.log.Len() > 0 {
			t.Errorf("%s: got %+v and %d records", want, r, w.log.Len())
		}
	}
}

// The topology is a chain of subtopologies listed in reverse order. This is the worst case for
// deriving the partition counts, which then takes the most passes.
func TestLargestTopology(t *testing.T) {
	suite.LongOnly(t)
	const length, partitions = 2000, topology.TasksMax / 2000
	var words []string
	for i := range length - 1 {
		words = append(words, fmt.Sprintf("<r%d,>r%d,+c%d", i+1, i, i))
	}
	w, c := newWorld(t), &client{id: "a"}
	w.topology.Subtopologies = parseTopology(append(words, fmt.Sprint("in,>r", length-1))...)
	w.setTopic("in", partitions)
	for range 2 {
		c.receive(w.call(w.request(c)).(*kmsg.StreamsGroupHeartbeatResponse))
		w.createMissing()
	}
	size := 0
	for _, r := range w.written {
		size += len(r.AppendValue(nil))
	}
	if len(c.assigned.Active) != topology.TasksMax || size > 1<<20 {
		t.Errorf("%d tasks are assigned in %d bytes", len(c.assigned.Active), size)
	}
}

func TestDescriptionsHaveBoundedMemory(t *testing.T) {
	const failed = kafka.ErrStreamsTopologyDescriptionUpdateFailed
	w, large := newWorld(t), strings.Repeat("x", 1<<20-1000)
	w.topology.Subtopologies = parseTopology("in")
	beat := func(group string, epoch int32) {
		q := w.request(&client{id: "a", epoch: epoch})
		q.Group = group
		w.call(q)
	}
	push := func(group, processor string, want kafka.ErrorCode) {
		t.Helper()
		if got := w.push(group, "a", processor); got != want {
			t.Fatalf("group %s: got %v, want %v", group, got, want)
		}
	}
	for _, group := range []string{"1", "2", "3", "4"} {
		beat(group, 0)
		push(group, large, kafka.None)
	}
	push("4", large, kafka.None) // a replacement needs no additional memory
	beat("5", 0)
	push("5", large, failed)
	beat("2", -1)
	push("5", large, kafka.None)
	push("1", large+large, failed)
	for group, stored := range map[string]bool{"1": false, "2": false, "3": true, "5": true} {
		if got := w.description(group) == large; got != stored {
			t.Errorf("group %s: stored is %v, want %v", group, got, stored)
		}
	}
}
