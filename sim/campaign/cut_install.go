package campaign

import (
	"reflect"
	"slices"

	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/sim/chance"
	"odradek/sim/client"
	"odradek/sim/disk"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// A voter that gets a snapshot first gives the file its name, then syncs the directory, and then
// gives up its log. A process that is killed after the first leaves the rest to the next one, with
// a name that a loss of power would take back, and a log that may reach the snapshot's end with
// records that were never committed. The workload Replication brings that about.
const (
	vainTopic = "vain"
	// vainPartitions make more records than the others write until they have a snapshot.
	vainPartitions = 100
	// vainTimeoutMillis ends the request long before the node is connected again.
	vainTimeoutMillis = 100
)

// cutInstall cuts the quorum's leader off until it needs a snapshot, and kills it as it gets that.
func (r *Run) cutInstall() {
	draw := chance.New(r.shape.seed, "cut install")
	n := r.quorumLeader()
	if r.shape.workload != Replication || r.world.Failure() != nil || n == nil ||
		!n.othersDecide() || r.lostVoter() != nil || !r.shape.snapshotsOften() {
		return
	}
	shared := n.Quorum().Log.LogEndOffset()
	r.isolate(n)
	if slices.Contains(r.cluster.nodes, n) {
		r.proposeInVain(n)
	}
	other := func() bool {
		leader := r.quorumLeader()
		return leader != nil && leader != n && leader.Quorum().HighWatermark() > shared
	}
	late := r.world.Now().Plus(endPatience / 2)
	r.await("another node leads the quorum", endPatience, func() bool {
		return other() || r.world.Now() > late && n.knowsVotersAlone()
	})
	r.ledger.vainMayBeMade = !other() // n may lead again, and commit what it has written
	lacks := func() bool { return other() && r.quorumLeader().Quorum().Log.LogStartOffset() > shared }
	r.world.RunWhile(r.world.Now().Plus(isolationLasts), func() bool { return !lacks() })
	r.connect(n)
	if lacks() {
		before := n.Incarnations()
		n.Disk().AimAt(disk.Place{Verb: disk.Rename, File: metadataSnapshot}, disk.After,
			func() { n.Doom(false) })
		r.world.RunWhile(r.world.Now().Plus(electionLasts), n.Up)
		if n.Disk().DropAims(); !n.Up() && draw.OneIn(2) {
			r.losePowerAtCut(n, before)
		}
	}
	r.awaitReplicas()
}

// knowsVotersAlone reports whether no other node has got the node's last change of voters. The
// others may be unable to elect then: one of them has a new address, say, and the shorter log.
func (n *node) knowsVotersAlone() bool {
	own := n.Quorum()
	return own != nil && !n.run.cluster.any(func(other *node) bool {
		q := other.Quorum()
		return other != n && q != nil && reflect.DeepEqual(q.Voters(), own.Voters())
	})
}

// snapshotsOften reports whether the loss of a node changes enough metadata for a snapshot.
func (s *shape) snapshotsOften() bool {
	return slices.ContainsFunc(s.settings, func(e config.Entry) bool {
		return e.Name == config.MetadataSnapshotBytes && (e.Value == "2000" || e.Value == "4000")
	})
}

// proposeInVain has a leader that is cut off write many records.
func (r *Run) proposeInVain(n *node) {
	a := &actor{run: r, name: "proposer", process: len(r.actors) + 3}
	a.node = r.world.AddClient(a.name, a.boot)
	r.await("there is another client", endPatience, func() bool { return a.client != nil })
	a.does("a topic is asked for", func(t *task.Task) {
		request := kmsg.NewPtrCreateTopicsRequest()
		request.SetVersion(7)
		request.TimeoutMillis = vainTimeoutMillis
		one := kmsg.NewCreateTopicsRequestTopic()
		one.Topic, one.NumPartitions, one.ReplicationFactor = vainTopic, vainPartitions, 1
		request.Topics = append(request.Topics, one)
		conn, err := client.Dial(t, a.options(), n.Address(), t.Now().Plus(client.DialPatience))
		if err == nil {
			conn.Call(t, request)
			conn.Close()
		}
	})
}

// losePowerAtCut has the node's next process lose power if it gives up its log for a new segment
// before it takes part in the quorum.
func (r *Run) losePowerAtCut(n *node, before int) {
	cuts := false
	n.Disk().AimAt(disk.Place{Verb: disk.Create, File: "segment"}, disk.After,
		func() { cuts = true })
	r.world.RunWhile(r.world.Now().Plus(electionLasts), func() bool {
		return !cuts && (n.Incarnations() == before || n.Quorum() == nil)
	})
	if n.Disk().DropAims(); cuts {
		r.world.Plan().During(n.PowerLoss)
	}
}
