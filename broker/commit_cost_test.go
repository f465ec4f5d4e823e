package broker

import (
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/metadata/config"
	"odradek/core/wire"
)

// committers is a test node whose connections each commit offsets for a different group.
type committers struct {
	*testNode
	conns   []*testConn
	commits [][]byte
}

func newCommitters(t testing.TB, partitions string, conns int,
	settings ...config.Entry) *committers {
	c := &committers{testNode: newTestNode(t, 1,
		append(settings, config.Entry{Name: "offsets.topic.num.partitions", Value: partitions})...)}
	for i := range conns {
		group := groupName(i)
		find := kmsg.NewPtrFindCoordinatorRequest()
		find.Version, find.CoordinatorKeys = 4, []string{group}
		item := c.connect()
		item.roundTrip(find, wire.KeyFindCoordinator)
		c.conns = append(c.conns, item)
		c.commits = append(c.commits, frameOf(commitOf(group, 0), wire.KeyOffsetCommit))
	}
	c.runUntilIdle()
	return c
}

func groupName(i int) string { return fmt.Sprintf("readers-%d", i) }

// round sends a commit on every connection and waits for the responses.
func (c *committers) round() {
	for i, item := range c.conns {
		item.output = item.output[:0]
		item.receive(c.commits[i])
	}
	c.runUntilIdle()
}

// Each commit allocates only its stored offset and its response. All other allocations are shared
// by the commits in one turn of the event loop.
func TestOffsetCommitAllocations(t *testing.T) {
	const conns, each, turn = 256, 4, 20
	c := newCommitters(t, "1", conns)
	for range 20 {
		c.round()
	}
	if got := testing.AllocsPerRun(20, c.round); got > conns*each+turn {
		t.Errorf("%v allocations in a turn of %d commits", got, conns)
	}
}

// BenchmarkOffsetCommit measures the broker's cost of committing one offset, from request frame to
// response bytes.
func BenchmarkOffsetCommit(b *testing.B) {
	for _, conns := range []int{1, 16, 256} {
		b.Run(fmt.Sprintf("%d connections", conns), func(b *testing.B) {
			c := newCommitters(b, "50", conns)
			for range 10 {
				c.round()
			}
			b.ReportAllocs()
			b.ResetTimer()
			for n := 0; n < b.N; n += conns {
				c.round()
			}
		})
	}
}
