package wiretag

// The tags, in the order of their API keys. Fixed-size integers are big-endian.
const (
	// Lineage is in a Fetch response for the metadata log. It summarizes the responder's history.
	Lineage = 10_001

	// Markers is empty in a ListOffsets request. In a partition of the response it is
	// unread.Log.Markers, as a varint.
	Markers = 10_000

	// Ancestry is empty in a Metadata request. In the response it holds an ancestry.Cluster, and in
	// each restored topic its ancestors.
	Ancestry = 10_000
	// Losses is in a topic of the same response, and holds its ancestry.Loss values. In the response
	// itself it holds an ancestry.Offsets.
	Losses = 10_001

	// Software is empty, in an ApiVersions response to another node. It identifies the responder as
	// Odradek.
	Software = 10_000
	// Clock is empty in an ApiVersions request. In the response it holds a walltime.Reading.
	Clock = 10_001

	// Adoption is in a topic of a CreateTopics request, and holds a remote.Adoption.
	Adoption = 10_000
	// StateKind is in a topic of a CreateTopics request, and holds a statetopic.Kind.
	StateKind = 10_001
	// Succession is in a topic of a CreateTopics request, and holds a remote.Succession.
	Succession = 10_002
	// Announcement is in a topic of a CreateTopics request; see remote.Announcement.
	Announcement = 10_003
	// DerivedFactor is empty, in a topic of a CreateTopics request; see healingconfig.MarkDerived.
	DerivedFactor = 10_004

	// ExpiredEnd is in a partition of OffsetForLeaderEpoch. It is empty in the request. In the
	// response it is the leader's log.Log.ExpiredEndOffset, an int64.
	ExpiredEnd = 10_000

	// DirStates is in a DescribeLogDirs response and a BrokerHeartbeat request, and holds a
	// dirstate.Report. Each entry is a state byte, a uvarint length and a name.
	DirStates = 10_001
	// Conditions is in a DescribeLogDirs response, and holds dirstate.Conditions as a uvarint. A
	// dedicated controller sends it in the partition of a DescribeQuorum response, and a broker with a
	// wrong clock in its heartbeats.
	Conditions = 10_002
	// BrokerClock is a walltime.Reading in a BrokerHeartbeat request.
	BrokerClock = 10_003
	// Tiers is in a partition of a DescribeLogDirs response, and holds a varint for each size of
	// dirstate.Tiers, followed by those of its Exposure.
	//
	// Sizes and reassignment estimates thus need no credentials for the object store.
	Tiers = 10_003
	// Space is empty in a DescribeLogDirs request. In a directory of the response it is a
	// dirstate.Space as varints.
	Space = 10_000

	// OnlyTopic is a topic ID in a resource of an IncrementalAlterConfigs request. The change fails if
	// the topic has another, so a delayed request cannot affect a successor.
	OnlyTopic = 10_000

	// Acceptance is in the topic of an ElectLeaders request, and holds a remote.Acceptance as JSON.
	Acceptance = 10_000

	// Planned is empty, in an AlterPartitionReassignments request; see healing.MarkPlanned.
	Planned = 10_000
	// Unpin is empty in the same request, and a uvarint in its response; see healing.MarkUnpin.
	Unpin = 10_001

	// StoredKeys is in an upsertion of an AlterUserScramCredentials request. It holds the StoredKey
	// and the ServerKey of a restored user.
	StoredKeys = 10_000

	// NodeID is an int32 in DescribeQuorum. The request has the lowest node ID that a joining node
	// found unused. The response has the ID that the leader has reserved, so that concurrently
	// joining nodes get distinct IDs.
	NodeID = 10_001
	// LocalView is empty, in a DescribeQuorum request. It prevents forwarding, so that a client can
	// learn the voters while there is no leader.
	LocalView = 10_002
	// WrongClocks is a list of int32 node IDs in the partition of a DescribeQuorum response.
	WrongClocks = 10_003
	// Healing is empty in a DescribeQuorum request. In the response it is a healing.Status as JSON.
	Healing = 10_004
	// Controllers is empty in a DescribeQuorum request. In the partition of the response it is a JSON
	// object with the Host and Port of each node ID that the broker knows to have the controller role.
	Controllers = 10_005

	// LogReport is in a partition of an AlterPartition request, and holds a controller.LogReport.
	LogReport = 10_000
	// Repeated is empty, in the same partition. It marks a proposal whose earlier attempt has an
	// unknown outcome.
	Repeated = 10_001

	// MetadataOffset is an int64 in an Envelope response: the offset that the forwarding broker must
	// apply before it responds to the client.
	MetadataOffset = 10_000

	// Witnesses is a list of 16-byte IDs in DescribeCluster; see remote.WriteWitnesses.
	Witnesses = 10_000

	// FirstWrites is a uvarint in a BrokerHeartbeat request: the durable count of first writes in the
	// broker's replica catalogue. Tag 10,000 of that request is taken: release 0.6 reads it as a full
	// disk.
	FirstWrites = 10_004

	// Usage is in an AssignReplicasToDirs request without directories, and holds a healer.UsageReport.
	Usage = 10_000

	// LiveCounts is in DescribeShareGroupOffsets. A request that has it is served from the memory of
	// the partition leader. Each listed partition returns it with four int64s: the records that are
	// acquired, delayed, waiting for a dead letter, and deleted before they were finished. Release 0.6
	// omits the last. They are 0, and the start offset is -1, if the share partition is not loaded.
	LiveCounts = 10_002

	// Deliveries is in a partition of an AlterShareGroupOffsets request. It holds the fields of each
	// remote.Delivery.
	Deliveries = 10_000
)
