package storage

import (
	"bytes"
	"slices"
	"strings"
	"time"

	"odradek/controller/raft"
	"odradek/core/metadata/config"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
	"odradek/sim/fault"
	"odradek/sim/invariants"
)

// During the fault phase, bits flip in the small files of all nodes and in the metadata log of one
// node, the victim. After healing, the victim's files are corrupted in two ways. First they are
// corrupted while the victim is stopped, with the other voters arranged so that a wrong vote by the
// victim would lose committed metadata. Then they are corrupted while the victim runs.

// voterOutage is long enough for two elections with the default timeouts.
const voterOutage = 3 * time.Second

// NodeFileRot corrupts the metadata log and the other files outside the partitions.
type NodeFileRot struct {
	run  *harness.Run
	draw chance.Stream
	// victim is nil in a run without the scenario.
	victim *harness.Node
	// flips are the flips in small files. logFlip is the flip in the metadata log, if logFlipped is
	// set.
	flips      []flippedFile
	logFlip    flippedFile
	logFlipped bool
}

// NodeFileFaults returns the kinds of faults that NodeFileRot.AfterHeal injects.
func NodeFileFaults() []fault.Kind {
	return []fault.Kind{fault.DiskBitRot, fault.NodeKill, fault.NodeTerminate, fault.NetworkPartition}
}

// NewNodeFileRot returns the scenario for a run.
func NewNodeFileRot(r *harness.Run) *NodeFileRot {
	s := &NodeFileRot{run: r, draw: chance.New(r.Shape.Seed, "node file rot")}
	if r.Shape.RotsNodeFiles() && r.Shape.Allows(NodeFileFaults()...) {
		s.victim = oneOf(&s.draw, r.Cluster.All)
	}
	return s
}

// Start flips bits until the faults end.
func (s *NodeFileRot) Start() {
	if s.victim == nil {
		return
	}
	r, draw := s.run, chance.New(s.run.Shape.Seed, "node file flips")
	var next func()
	next = func() {
		if !r.Healed {
			s.undoFatalFlip()
			r.WithFaults(func() { s.flipOnce(&draw) }, fault.DiskBitRot)
			r.World.RunAt(r.World.Now().Plus(draw.Tail(150*time.Millisecond)), next)
		}
	}
	next()
}

func (s *NodeFileRot) flipOnce(draw *chance.Stream) {
	if segments := nodeFiles(s.victim, isMetadataSegment); draw.OneIn(4) && !s.logFlipped &&
		len(segments) > 0 && hasOtherVoters(s.victim) {
		s.logFlip, s.logFlipped = segments[len(segments)-1].flip(draw)
	}
	n := oneOf(draw, s.run.Cluster.All)
	intact := slices.DeleteFunc(nodeFiles(n, isCorrectable), func(f nodeFile) bool {
		return slices.ContainsFunc(s.flips, func(earlier flippedFile) bool {
			return earlier.nodeFile == f && earlier.remains()
		})
	})
	if len(intact) > 0 {
		if f, ok := oneOf(draw, intact).flip(draw); ok {
			s.flips = append(s.flips, f)
		}
	}
}

// undoFatalFlip undoes the flip in the metadata log if too few voters remain to repair it, because
// only an operator could recover that quorum. It returns false if the bit cannot be flipped back
// right now, so the caller must retry.
func (s *NodeFileRot) undoFatalFlip() bool {
	f, n := s.logFlip, s.victim
	return !s.logFlipped || !n.Serves() || hasOtherVoters(n) ||
		!bytes.HasPrefix(f.contents(), f.corrupt) || flipBack(s.run, f.disk, f.name, f.at, f.mask)
}

// hasOtherVoters reports whether the other voters can elect a leader for the node to recover from.
func hasOtherVoters(n *harness.Node) bool {
	q := n.Quorum()
	return q != nil && n.Serves() && (len(q.Voters()) > 2 || !n.IsController())
}

// AfterHeal undoes the flips that remain, and expects the victim to recover.
func (s *NodeFileRot) AfterHeal() {
	r := s.run
	if s.victim == nil {
		return
	}
	r.Await("a fatal flip is undone", harness.StepTimeout, s.undoFatalFlip)
	for _, f := range s.flips { // undo the flips: the following faults and checks assume intact files
		r.Await("an unread bit flips back", harness.StepTimeout, func() bool {
			return !f.remains() || flipBack(s.run, f.disk, f.name, f.at, f.mask)
		})
	}
	s.awaitRecovered()
}

// CorruptVictim corrupts the victim's files and expects it to recover.
func (s *NodeFileRot) CorruptVictim(checker *invariants.Checker) {
	r, n := s.run, s.victim
	scrubs := r.Shape.ClusterRot() != shape.RotUnscrubbed
	if scrubs {
		if err := n.AddFlags(config.Entry{Name: config.ScrubBytesPerSecond, Value: "1000000000"},
			config.Entry{Name: config.ScrubIntervalMs, Value: "1000"}); err != nil {
			n.Fail("%v", err)
		}
	}
	for range 2 {
		if s.awaitRecovered(); r.World.Failure() == nil {
			s.corruptStopped(checker)
		}
	}
	if all := nodeFiles(n, isScrubbed); scrubs && r.World.Failure() == nil {
		if f, ok := oneOf(&s.draw, all).flip(&s.draw); ok {
			expectRewritten(n, f)
		}
	}
}

// awaitRecovered waits until the victim serves and may lead the quorum.
//
// Rule RL-MetadataRecovered: A node that has lost its metadata log, a snapshot or quorum-state
// recovers from the other voters, and may lead the quorum again.
func (s *NodeFileRot) awaitRecovered() {
	r, n := s.run, s.victim
	r.AwaitReplicas()
	n.AwaitServing(0)
	r.AwaitConvergence("a node has recovered its metadata", func() harness.Blocker {
		if q := n.Quorum(); q == nil || q.Loss != (raft.Loss{}) {
			return harness.Blockerf("RL-MetadataRecovered", "%s is still recovering", n.Name())
		}
		return r.QuorumBlocker()
	})
}

// corruptStopped stops the victim, corrupts its files and restarts it. If leaveVotersBehind has
// made some voters lag, the up-to-date voters are isolated during that restart.
func (s *NodeFileRot) corruptStopped(checker *invariants.Checker) {
	r, n := s.run, s.victim
	recoverable, strays := hasOtherVoters(n), strayPartitions(n)
	behind, ahead := s.leaveVotersBehind()
	if n.KeepDown(); s.draw.OneIn(2) {
		n.Kill()
	} else {
		n.Stop()
		n.AwaitDown()
	}
	restored := s.corruptFiles(checker, recoverable)
	for _, other := range behind {
		r.Reconnect(other)
	}
	for _, other := range ahead {
		r.Isolate(other)
	}
	if n.ComeBack(); s.draw.OneIn(2) { // an unfinished recovery must survive a crash
		r.World.RunWhile(r.World.Now().Plus(voterOutage), func() bool { return !n.Up() })
		r.World.RunFor(s.draw.Tail(20 * time.Millisecond))
		n.Kill()
	}
	if len(ahead) > 0 {
		r.World.RunFor(voterOutage)
	}
	for _, other := range ahead {
		r.Reconnect(other)
	}
	s.awaitRecovered()
	for _, f := range restored {
		expectRewritten(n, f)
	}
	if now := strayPartitions(n); len(now) > len(strays) && r.Shape.Workload != shape.Disks {
		n.Violation("I-RecoveryKeepsPartitions", "Corrupt node files cost no partition.",
			"it has moved aside %v", now)
	}
}

// leaveVotersBehind isolates a minority of the voters until they lack metadata that the victim has.
// It returns those voters as behind, and the remaining voters as ahead. The victim and the voters
// in behind together form a majority. In half of the calls it does nothing.
func (s *NodeFileRot) leaveVotersBehind() (behind, ahead []*harness.Node) {
	r, own := s.run, s.victim.Quorum()
	if own == nil || !own.Votes() || len(own.Voters()) < 3 || s.draw.OneIn(2) {
		return nil, nil
	}
	end := own.Log.LogEndOffset()
	for _, v := range own.Voters() {
		switch other := r.Cluster.Node(v.ID); {
		case other == s.victim:
		case len(behind) < (len(own.Voters())-1)/2 && other != r.QuorumLeader():
			behind = append(behind, other)
			r.Isolate(other)
		default:
			ahead = append(ahead, other)
		}
	}
	r.Within(voterOutage, func() bool { return own.HighWatermark() > end })
	return behind, ahead
}

// corruptFiles flips bits in up to two small files, and destroys quorum-state or corrupts the
// metadata log. It may also destroy the replica catalogue. It returns the flips that the node must
// have corrected by the time it serves clients.
func (s *NodeFileRot) corruptFiles(checker *invariants.Checker, recoverable bool) (
	restored []flippedFile) {
	n, draw := s.victim, &s.draw
	if f := (nodeFile{n.Disk(), catalogue}); len(f.contents()) > 0 && draw.OneIn(4) {
		f.destroy(draw)
	}
	// Keep the log states file intact if there is no clean shutdown marker. Without the marker, that
	// file is the broker's only means of validating Kafka's checkpoint files.
	small := slices.DeleteFunc(nodeFiles(n, isNodeFile), func(f nodeFile) bool {
		return f.name == logStates && len(nodeFile{f.disk, cleanShutdown}.contents()) == 0
	})
	for range min(draw.Below(3), uint64(len(small))) {
		i := int(draw.Below(uint64(len(small))))
		if f, ok := small[i].flip(draw); ok && isCorrectable(f.name) {
			restored = append(restored, f)
		}
		small = slices.Delete(small, i, i+1)
	}
	logs, state := nodeFiles(n, isMetadataLog), nodeFile{n.Disk(), quorumState}
	// The first node of a dynamic quorum has no bootstrap addresses, so it needs its metadata log to
	// find the other voters.
	findsVoters := !n.Run.Shape.DynamicQuorum || n != n.Run.Cluster.All[0]
	switch kind := draw.Below(8); {
	case kind < 2 && len(state.contents()) > 0:
		state.destroy(draw)
		checker.QuorumStateLost(n.Node)
	case !recoverable || len(logs) == 0:
	case kind < 5 && findsVoters:
		oneOf(draw, logs).flip(draw)
	case kind < 7 && findsVoters:
		oneOf(draw, logs).destroy(draw)
	case findsVoters:
		n.Disk().RemoveAll(harness.MetadataDir)
		checker.QuorumStateLost(n.Node)
	}
	return restored
}

// strayPartitions returns the stray partition directories on the node's first disk.
func strayPartitions(n *harness.Node) []string {
	return slices.DeleteFunc(n.Disk().Names(""), func(name string) bool {
		return !strings.HasSuffix(name, "-stray") || strings.HasPrefix(name, harness.MetadataDir)
	})
}
