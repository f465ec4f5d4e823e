package broker

import (
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/metadata/config"
	"odradek/core/wire"
)

// committers is a hall whose guests commit offsets, each for a group of its own.
type committers struct {
	*hall
	guests  []*guest
	commits [][]byte
}

func newCommitters(t testing.TB, partitions string, guests int,
	settings ...config.Entry) *committers {
	c := &committers{hall: newHall(t, 1,
		append(settings, config.Entry{Name: "offsets.topic.num.partitions", Value: partitions})...)}
	for i := range guests {
		group := readers(i)
		find := kmsg.NewPtrFindCoordinatorRequest()
		find.Version, find.CoordinatorKeys = 4, []string{group}
		one := c.connect()
		one.ask(find, wire.KeyFindCoordinator)
		c.guests = append(c.guests, one)
		c.commits = append(c.commits, frameOf(commitOf(group, 0), wire.KeyOffsetCommit))
	}
	c.settle()
	return c
}

func readers(i int) string { return fmt.Sprintf("readers-%d", i) }

// round has every guest commit, and all of them answered.
func (c *committers) round() {
	for i, one := range c.guests {
		one.kept = one.kept[:0]
		one.receive(c.commits[i])
	}
	c.settle()
}

// What a commit allocates is what is kept of it, and its answer. The rest is of the turn.
func TestACommitAllocatesLittle(t *testing.T) {
	const guests, each, turn = 256, 4, 20
	c := newCommitters(t, "1", guests)
	for range 20 {
		c.round()
	}
	if got := testing.AllocsPerRun(20, c.round); got > guests*each+turn {
		t.Errorf("%v allocations in a turn of %d commits", got, guests)
	}
}

// BenchmarkOffsetCommit is the broker's own part of a commit of one offset: from the frame
// at the session's door to the answer's bytes at the connection.
func BenchmarkOffsetCommit(b *testing.B) {
	for _, guests := range []int{1, 16, 256} {
		b.Run(fmt.Sprintf("%d connections", guests), func(b *testing.B) {
			c := newCommitters(b, "50", guests)
			for range 10 {
				c.round()
			}
			b.ReportAllocs()
			b.ResetTimer()
			for n := 0; n < b.N; n += guests {
				c.round()
			}
		})
	}
}
