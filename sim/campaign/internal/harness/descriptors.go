package harness

// segmentsBeyondBound is the number of segments that a shard may have open on one disk beyond its
// limit. This allows for the segments of the metadata log, a compaction, a move, a scan and two new
// logs.
const segmentsBeyondBound = 10

// SegmentsBound returns how many segments a serving shard may have open on each disk.
func (n *Node) SegmentsBound() int {
	most := n.Run.Shape.SegmentsOpen
	return most + max(most/4, 2) + segmentsBeyondBound
}

// checkOpenSegments is called whenever a shard has opened a segment.
func (n *Node) checkOpenSegments(open int) {
	bound := n.SegmentsBound()
	if open > bound && !n.Serves() {
		bound *= n.Node.Node.Shards() // during startup one shard recovers the logs of all shards
	}
	if n.Run.Shape.SegmentsOpen > 0 && open > bound {
		n.Violation("descriptors-bounded", "A shard keeps a bounded number of segments open.",
			"%d segments are open on one disk, with a limit of %d", open, n.Run.Shape.SegmentsOpen)
	}
}
