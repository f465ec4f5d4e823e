package harness

import (
	"fmt"
	"slices"
	"strings"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
)

// Decision is one atomic change of the committed metadata.
type Decision struct {
	Before, After *image.Image
	Changes       image.Changes
	// At is when the controller appended it. The commit may be much later.
	At kafka.Instant
}

// MetadataFollower replays a cluster's committed metadata from the voters' files. Unlike the nodes'
// own images, it never merges decisions.
type MetadataFollower struct {
	// Image is the result of all decisions so far, and Next the offset to read next.
	Image *image.Image
	Next  kafka.Offset

	delta   *image.Delta
	observe func(Decision)
	// appended records, for each quorum epoch, when its leader's log reached each end offset.
	appended map[kafka.LeaderEpoch][]growth
	// The last read ended at a position in a node's segment.
	node     *Node
	segment  string
	position int64
}

type growth struct {
	end kafka.Offset
	at  kafka.Instant
}

// FollowMetadata calls observe for each decision as soon as it is committed. Call it before the
// nodes boot.
func FollowMetadata(r *Run, observe func(Decision)) *MetadataFollower {
	f := &MetadataFollower{Image: image.Empty(), observe: observe,
		appended: map[kafka.LeaderEpoch][]growth{}}
	f.delta = f.Image.Begin()
	r.OnBoot(func(n *Node, w *env.World) {
		if w.Shards.Self() == 0 && n.IsController() {
			n.AfterTurn(0, func() { f.afterTurn(n) })
		}
	})
	return f
}

func (f *MetadataFollower) afterTurn(n *Node) {
	q := n.Quorum()
	if q == nil {
		return
	}
	if q.Leads() {
		list := f.appended[q.Epoch()]
		if end := q.Log.LogEndOffset(); len(list) == 0 || list[len(list)-1].end < end {
			f.appended[q.Epoch()] = append(list, growth{end, n.Run.World.Now()})
		}
	}
	for !n.Doomed() && f.Next < q.HighWatermark() {
		before := f.Next
		f.read(n, q.HighWatermark())
		if f.Next == before {
			return // a disk fault has hit this copy, so another voter must supply the batch
		}
	}
}

// read applies the batches below end from the node's segment that contains Next.
func (f *MetadataFollower) read(n *Node, end kafka.Offset) {
	segment := ""
	limit := fmt.Sprintf("%020d.log", f.Next)
	for _, name := range n.Disk().Names(MetadataDir) {
		if strings.HasSuffix(name, ".log") && name <= limit {
			segment = name
		}
	}
	if n != f.node || segment != f.segment {
		f.node, f.segment, f.position = n, segment, 0
	}
	bytes, _ := n.Disk().ContentsFrom(MetadataDir+"/"+segment, f.position)
	for {
		b, rest, err := batch.Next(bytes)
		if err != nil || b.BaseOffset() > f.Next || b.NextOffset() > end || b.Check() != nil {
			return
		}
		if b.BaseOffset() == f.Next {
			f.apply(n, b)
		}
		f.position += int64(len(b))
		bytes = rest
	}
}

func (f *MetadataFollower) apply(n *Node, b batch.Batch) {
	f.Next = b.NextOffset()
	applyBatch(n, f.delta, b)
	if f.delta.InTransaction() {
		return
	}
	after, changes, err := f.delta.Finish(image.Provenance{LastOffset: b.LastOffset()})
	if err != nil {
		n.Fail("replay of the metadata log: %v", err)
		return
	}
	d := Decision{Before: f.Image, After: after, Changes: changes, At: n.Run.World.Now()}
	list := f.appended[b.LeaderEpoch()]
	if i := slices.IndexFunc(list, func(g growth) bool { return g.end >= f.Next }); i >= 0 {
		d.At = list[i].at
	}
	f.Image = after
	f.delta = after.Begin()
	f.observe(d)
}
