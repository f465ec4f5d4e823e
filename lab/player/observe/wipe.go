package observe

import (
	"slices"

	"odradek/core/metadata/image"
	"odradek/sim/server"
)

// Voters that have all lost their disks create a new cluster, whose offsets and epochs start again.
// The observer follows the former cluster's metadata until no node has it any more.

// Wiped empties a node's logs. Call it after erasing the disk of a node that is down.
func (o *Observer) Wiped(node *server.Node) {
	n := o.node(node.ID)
	for id := range partitionsOf(o.metadata) {
		if r := n.replicas[id]; r != nil {
			o.dropReplica(r, "loses %s of %s with its disk")
		}
	}
	clear(n.replicas)
	n.voter = Voter{}
	hasLog := func(other *nodeView) bool { return other.voter.LogEndOffset > 0 }
	if n.isVoter && !slices.ContainsFunc(o.nodes, hasLog) {
		o.resetQuorum()
	}
	wasOrphaned := n.orphaned
	n.orphaned = false
	n.metadata = image.Empty()
	if wasOrphaned && !o.hasOrphans() {
		o.followNewCluster()
	}
}

func (o *Observer) resetQuorum() {
	o.elected = nil
	o.electedEpoch = 0
	if o.hasOrphans() {
		return
	}
	for _, n := range o.nodes {
		n.orphaned = n.metadata.Provenance().LastOffset > 0
	}
}

func (o *Observer) followNewCluster() {
	o.metadata = image.Empty()
	clear(o.lastLeaders)
	clear(o.groups)
	clear(o.transactions)
	clear(o.cleaned)
	for _, n := range o.nodes {
		o.sampleMetadata(n.metadata)
	}
}

func (o *Observer) hasOrphans() bool {
	return slices.ContainsFunc(o.nodes, func(n *nodeView) bool { return n.orphaned })
}

// follows reports whether a node's metadata belongs to the cluster that the observer shows.
func (o *Observer) follows(n *nodeView) bool { return n.orphaned || !o.hasOrphans() }
