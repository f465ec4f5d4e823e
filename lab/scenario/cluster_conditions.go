package scenario

import "slices"

func clusterConditions() []*Form {
	return slices.Concat(partitionConditions(), replicaConditions(), nodeConditions(),
		coordinatorConditions())
}

var partitionArg = Field{Name: "partition", Type: PartitionName}

func partitionConditions() []*Form {
	forms := []*Form{
		{Name: "leader", Yields: Word, Values: nodeTarget, Example: "leader orders-0 == broker-1",
			Summary: "The leader that the controller has chosen. It is unknown until that broker, " +
				"if it is running, has taken over."},
		{Name: "epoch", Yields: Number, Example: "epoch orders-0 > 0", Summary: "The leader epoch."},
		{Name: "isr", Yields: Set, Values: nodeTarget, Example: "isr orders-0 lacks broker-3",
			Summary: "The in-sync replicas."},
		{Name: "elr", Yields: Set, Values: nodeTarget, Example: "elr orders-0 == none",
			Summary: "The eligible leader replicas."},
		{Name: "replicas", Yields: Set, Values: nodeTarget, Example: "replicas orders-0 == 1,2,3",
			Summary: "The assigned replicas."},
		{Name: "diverged", Yields: Number, Example: "diverged orders-0 == 0",
			Summary: "The records that a follower in the ISR considers committed, although its leader " +
				"has none or another at that offset."},
	}
	for _, form := range forms {
		form.Args = []Field{partitionArg}
	}
	return forms
}

func replicaConditions() []*Form {
	forms := []*Form{
		{Name: "log", Yields: Sequence, Example: "log orders-0 on=broker-2 == a,b,c",
			Summary: "The values in a log, committed or not, without transaction markers. " +
				"A tombstone is null."},
		{Name: "records", Yields: Sequence, Example: "records orders-0 contains k:null",
			Summary: "Like log, but a record with a key is KEY:VALUE."},
		{Name: "log-start", Yields: Number, Example: "log-start orders-0 == 0",
			Summary: "The log start offset."},
		{Name: "log-end", Yields: Number, Example: "log-end orders-0 on=broker-3 == 3",
			Summary: "The offset of the next record."},
		{Name: "flushed", Yields: Number, Example: "flushed orders-0 == 3",
			Summary: "The end of the records that the broker has synced. Later ones survive a power " +
				"loss if the kernel has written them back."},
		{Name: "high-watermark", Yields: Number, Example: "high-watermark orders-0 == 3",
			Summary: "The end of the committed records."},
		{Name: "last-stable-offset", Yields: Number, Example: "last-stable-offset orders-0 == 3",
			Summary: "The end of what a read_committed consumer may read."},
		{Name: "role", Yields: Word, Values: OneOf("leader", "follower", "offline"),
			Example: "role orders-0 on=broker-1 == leader",
			Summary: "A replica's own view of its role, which may be outdated."},
	}
	for _, form := range forms {
		form.Args = []Field{partitionArg}
		form.Options = []Field{{Name: "on", Type: nodeTarget,
			Summary: "the replica; by default the leader"}}
	}
	return forms
}

func nodeConditions() []*Form {
	node := []Field{{Name: "node", Type: nodeTarget}}
	return []*Form{
		{Name: "controller", Yields: Word, Values: nodeTarget, Example: "controller != none",
			Summary: "The active controller, which is the leader of the Raft quorum."},
		{Name: "quorum-epoch", Yields: Number, Example: "quorum-epoch >= 1",
			Summary: "The Raft term of the latest election that had a winner.",
			Options: []Field{{Name: "on", Type: nodeTarget, Summary: "that voter's own term instead"}}},
		{Name: "quorum-role", Args: node, Yields: Word, Example: "quorum-role standby == follower",
			Values: OneOf("leader", "follower", "candidate", "prospective", "unattached", "resigned",
				"starting", "down"),
			Summary: "A voter's own Raft state."},
		{Name: "status", Args: node, Yields: Word, Values: OneOf("up", "starting", "down"),
			Example: "status broker-1 == up", Summary: "The state of a node's process."},
		{Name: "fenced", Args: node, Yields: Truth, Example: "not fenced broker-1",
			Summary: "The controller bars the broker from leading and from joining an ISR."},
		{Name: "fencings", Args: node, Yields: Number, Example: "fencings broker-1 == 0",
			Summary: "How often the controller has fenced the broker."},
		{Name: "healthy", Yields: Truth, Example: "healthy",
			Summary: "Every node is up and unfenced, all voters agree on a controller, and every replica " +
				"is in the ISR and ends at its leader's high watermark. No node is paused, stalled or cut " +
				"off from another. A failure names the first cause."},
		withFilter(&Form{Name: "held", Yields: Number, Example: "held fetch >= 1",
			Summary: "The number of matching messages that are held."}),
		withFilter(&Form{Name: "messages-sent", Yields: Number, Example: "messages-sent vote == 0",
			Summary: "The number of matching messages that have been sent since the first line."}),
		withFilter(&Form{Name: "bytes-sent", Yields: Number,
			Example: "bytes-sent from=broker-1 to=broker-2 > 0",
			Summary: "Their size, without the headers of TCP and IP."}),
		{Name: "violated", Yields: Set, Values: ruleName, Example: "violated == none",
			Summary: "The invariants that a variant of the protocol has violated so far."},
		{Name: "linearizable", Yields: Truth, Example: "not linearizable",
			Summary: "The clients' operations so far could have come from a single copy of each log."},
	}
}

func coordinatorConditions() []*Form {
	group := Field{Name: "group", Type: declaredGroup}
	return []*Form{
		{Name: "committed", Args: []Field{group, partitionArg}, Yields: Number,
			Example: "committed g orders-0 == 3", Summary: "A group's committed offset, or none."},
		{Name: "members", Args: []Field{group}, Yields: Set, Values: ClientName("consumer"),
			Example: "members g contains bob", Summary: "A group's members, according to its coordinator."},
		{Name: "generation", Args: []Field{group}, Yields: Number, Example: "generation g >= 1",
			Summary: "A group's generation or epoch."},
		{Name: "group", Args: []Field{group}, Yields: Word, Example: "group g == Stable",
			Values: OneOf("Empty", "PreparingRebalance", "CompletingRebalance", "Assigning",
				"Reconciling", "Stable"),
			Summary: "A group's state."},
		{Name: "transaction", Args: []Field{{Name: "id", Type: declaredTransaction}}, Yields: Word,
			Values: OneOf("Empty", "Ongoing", "PrepareCommit", "PrepareAbort", "CompleteCommit",
				"CompleteAbort"),
			Example: "transaction alice == Ongoing",
			Summary: "The state of a transactional ID, or of a producer's."},
	}
}
