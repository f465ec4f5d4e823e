package scenarios

import (
	"reflect"
	"slices"

	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
	"odradek/sim/client"
	"odradek/sim/disk"
)

// To install a snapshot, a voter renames the file, syncs the directory and discards its log. After
// a kill between the rename and the sync, a power loss can still undo the rename. The old log also
// remains, and its uncommitted records may extend to the snapshot's end offset.
const (
	uncommittedTopic = "vain"
	// uncommittedPartitions is the partition count of the topic that the isolated leader tries to
	// create. Creating the topic appends more uncommitted records than the other nodes write before
	// they take a snapshot, so the isolated leader's log reaches the snapshot's end offset.
	uncommittedPartitions = 100
	// uncommittedTimeoutMillis makes the request time out long before the node is reconnected.
	uncommittedTimeoutMillis = 100
)

// CrashInSnapshotInstall isolates the quorum leader until it needs a snapshot, and kills it during
// the installation.
func CrashInSnapshotInstall(r *harness.Run) {
	draw := chance.New(r.Shape.Seed, "cut install")
	n := r.QuorumLeader()
	if n == nil || !n.QuorumCanSpare() {
		return
	}
	shared := n.Quorum().Log.LogEndOffset()
	r.Isolate(n)
	if slices.Contains(r.Cluster.Brokers, n) {
		appendUncommitted(r, n)
	}
	other := func() bool {
		leader := r.QuorumLeader()
		return leader != nil && leader != n && leader.Quorum().HighWatermark() > shared
	}
	late := r.World.Now().Plus(harness.StepTimeout / 2)
	r.Await("another node leads the quorum", harness.StepTimeout, func() bool {
		return other() || r.World.Now() > late && hasUnreplicatedVoters(n)
	})
	if !other() { // no other leader has committed records, so n may lead again and create the topic
		r.Ledger.Ignore(func(name string) bool { return name == uncommittedTopic })
	}
	lacks := func() bool { return other() && r.QuorumLeader().Quorum().Log.LogStartOffset() > shared }
	r.Within(isolationTime, lacks)
	r.Reconnect(n)
	if lacks() {
		before := n.Incarnations()
		n.Disk().AimAt(disk.Place{Verb: disk.Rename, File: shape.MetadataSnapshot}, disk.After,
			func() { n.Doom(false) })
		r.World.RunWhile(r.World.Now().Plus(electionTimeout), n.Up)
		if n.Disk().DropAims(); !n.Up() && draw.OneIn(2) {
			losePowerAtReset(r, n, before)
		}
	}
	r.AwaitReplicas()
}

// hasUnreplicatedVoters reports whether no other node has the node's latest voter set. The others
// may then be unable to elect a leader, for example if one of them has moved to an address that the
// other does not know, and also has the shorter log.
func hasUnreplicatedVoters(n *harness.Node) bool {
	own := n.Quorum()
	return own != nil && !n.Run.Cluster.Any(func(other *harness.Node) bool {
		q := other.Quorum()
		return other != n && q != nil && reflect.DeepEqual(q.Voters(), own.Voters())
	})
}

// SnapshotsOften reports whether the snapshot threshold is so low that the metadata changes after
// the loss of a node trigger a snapshot.
func SnapshotsOften(s *shape.Shape) bool {
	return s.Number(config.MetadataSnapshotBytes) <= 4000
}

// appendUncommitted makes an isolated leader append many records.
func appendUncommitted(r *harness.Run, n *harness.Node) {
	a := r.AddScripted("proposer")
	a.Do("a topic is asked for", func(t *task.Task) {
		request := harness.CreateTopic(uncommittedTopic, uncommittedPartitions, 1)
		request.TimeoutMillis = uncommittedTimeoutMillis
		conn, err := client.Dial(t, a.Options(), n.Address(), t.Now().Plus(client.DialTimeout))
		if err == nil {
			conn.Call(t, request)
			conn.Close()
		}
	})
}

// losePowerAtReset cuts the power if the node, after its restart, resets its log (creates a new
// segment) before joining the quorum. before is the node's incarnation count before that restart.
func losePowerAtReset(r *harness.Run, n *harness.Node, before int) {
	partitions := false
	n.Disk().AimAt(disk.Place{Verb: disk.Create, File: "segment"}, disk.After,
		func() { partitions = true })
	r.World.RunWhile(r.World.Now().Plus(electionTimeout), func() bool {
		return !partitions && (n.Incarnations() == before || n.Quorum() == nil)
	})
	if n.Disk().DropAims(); partitions {
		r.World.Plan().During(n.PowerLoss)
	}
}
