package harness

// The code in coverage_*.go names the rare situations that clients count with Trace.Sometimes. A
// campaign that never reaches a situation proves nothing about it.

// The coverage sites that the clients of a campaign must reach. Do not reword the strings: the
// outcome of a seed depends on them.
const (
	HeadersRead           = "campaign: a fetch gives records with headers"
	TombstonesRead        = "campaign: a fetch gives records without a value"
	ReaderOvertaken       = "campaign: the log start overtakes a reader"
	SettingDeleted        = "campaign: IncrementalAlterConfigs takes a setting back"
	SettingsReplaced      = "campaign: AlterConfigs takes settings back that it does not name"
	CodecChanged          = "campaign: a batch is compressed in another way than it came"
	RecordsLost           = "campaign: a power loss takes acknowledged records, as it may"
	WokenByRecord         = "campaign: a record wakes who waits for it"
	PowerLossAfterStop    = "campaign: power is lost right after a clean stop"
	MemberExpired         = "campaign: a member is told that it is none any more"
	MemberFenced          = "campaign: a member of the consumer protocol is fenced"
	InstanceFenced        = "campaign: a member is told that another one has its instance id"
	RebalanceInProgress   = "campaign: a member is told of a rebalance"
	ZombieCommitRejected  = "campaign: the commit of a member that is gone is refused"
	StaleCommitRejected   = "campaign: a commit of an epoch that is over is refused"
	OffsetDeleted         = "campaign: a committed offset is deleted"
	OffsetKept            = "campaign: an offset is not deleted, since its topic is subscribed to"
	PartitionMoved        = "campaign: a member begins where another one has committed"
	BothProtocols         = "campaign: members of both protocols own partitions of one group"
	GapRead               = "campaign: a reader of a compacted topic finds a gap"
	RecoveriesInterrupted = "campaign: five starts in a row are cut short"
	FetchFilled           = "campaign: a fetch asks for less than there is"
	TransactionEnded      = "campaign: a transaction ends that Kafka has left open"
	UnstableOffset        = "campaign: an offset is told to be unstable, as a transaction is open"
	VotersChanged         = "campaign: a node is given a vote in the quorum, or loses it"
	KRaftVersionRaised    = "campaign: the log says who votes from now on, and not the settings"
	ExternalAppend        = "campaign: somebody writes to a log while the broker is stopped"
	IndexCorrupted        = "campaign: a transaction index is damaged while the broker is down"
	TopicAutoCreated      = "campaign: a topic is made by its first use"
	BrokerUnregistered    = "campaign: a broker that is there is unregistered"
	ReassignmentCancelled = "campaign: a partition is called back on its way to other brokers"
	FollowerRead          = "campaign: a consumer reads from the replica in its rack"
	ProducerThrottled     = "campaign: a producer whose records are checked is throttled"
	EmptyBatchRead        = "campaign: a reader of a compacted topic finds an empty batch"
)

// MustHappen returns the sites that a campaign must reach, named as in sim.Report.Sites.
func MustHappen() []string {
	return append(CodecSites(), HeadersRead, TombstonesRead, ReaderOvertaken, SettingDeleted,
		SettingsReplaced, CodecChanged, RecordsLost, WokenByRecord, PowerLossAfterStop, MemberExpired,
		BothProtocols, InstanceFenced, RebalanceInProgress, ZombieCommitRejected, StaleCommitRejected,
		OffsetDeleted,
		OffsetKept, PartitionMoved, GapRead, EmptyBatchRead, FetchFilled, RecoveriesInterrupted,
		TransactionEnded, ExternalAppend, ProducerThrottled)
}

// CodecSites returns one site per codec, which is hit when a batch with that codec is acknowledged.
func CodecSites() []string {
	return []string{"campaign: an uncompressed batch is acknowledged",
		"campaign: a gzip batch is acknowledged", "campaign: a snappy batch is acknowledged",
		"campaign: a lz4 batch is acknowledged", "campaign: a zstd batch is acknowledged"}
}
