package cluster

import (
	"slices"

	"odradek/sim/invariants"
	"odradek/sim/invariants/outputs"
)

// WaiveCommittedRecords waives I-NoCommittedLost for a topic, and with it the other rules about the
// contents of its replicas. A harness calls it before it destroys committed records of that topic
// on a replica that may be elected. At most one topic can be waived.
func (c *Cluster) WaiveCommittedRecords(topic string) {
	c.premises.ExemptTopic = topic
	c.Checker.ExemptTopic(topic)
}

// WaiveMetadataHistory waives R-StateMachineSafety, and with it all invariants, because they rely
// on a single history of the metadata. A harness calls it before it destroys committed metadata on
// a majority of the voters, or starts a second quorum. A node may then halt because it
// rejects its quorum; other halts still need a cause.
func (c *Cluster) WaiveMetadataHistory() {
	c.Checker.Stop()
	c.Checker = nil
	c.historyWaived = true
}

// BeginHistory checks the invariants as if the cluster were new. A harness calls it while all nodes
// are down, when it replaces or rolls back all of their disks.
func (c *Cluster) BeginHistory() {
	c.Checker.Stop()
	c.historyWaived = false
	c.outputs = outputs.New(c.World, c.premises.Report)
	c.startChecker()
}

func (c *Cluster) startChecker() {
	config := c.premises
	config.Nodes = slices.Clone(c.Nodes)
	c.Checker = invariants.Start(config)
}
