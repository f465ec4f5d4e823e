package fault

// Kind is a type of fault, or Operation.
type Kind uint8

// The kinds. The catalogue below describes each.
const (
	Operation Kind = iota
	NodeKill
	NodePowerLoss
	NodeCrashInIO
	NodeCrashInRecovery
	NodePause
	NodeShardStall
	NodeClockJump
	NodeReshard
	NetworkSpike
	NetworkSplit
	NetworkLinger
	NetworkSlowSend
	NetworkReset
	NetworkHalfOpen
	NetworkDialRefused
	NetworkDialHang
	LinkPartition
	LinkPartitionOneWay
	NetworkSlowLink
	DiskLostPages
	DiskTornPages
	DiskLostEntries
	DiskTornThrough
	DiskSyncError
	DiskWritebackError
	DiskSyncDirError
	DiskThroughError
	DiskReadError
	DiskReadErrorLatent
	DiskWriteError
	DiskFull
	DiskStall
	DiskSlowOperation
	DiskEvict
	DiskBitRot
	DiskLostReserve
	NodeCrashAtPlace
	NodeTerminate
	DiskDirectoryError
	NodeOutage
	NodeChase
	NetworkLate
	DiskStartError
	DiskErrorAtPlace
	NodeLostAtWrite
	NetworkPartition
	NodeRollingRestart
	NodeAfterTransition
	NodeNoDescriptors
	DiskNoInodes
	DiskLostWrite
	DiskMisdirectedWrite
	DiskErrorAtCallSite
	NodeLateMessage
	ObjectsDelay
	ObjectsError
	ObjectsLate
	ObjectsOutage
	ObjectsBadRead
	NodeCrashAtObject
	NetworkHold
	// Kinds is the number of kinds.
	Kinds
)

// Moment classifies when the simulator decides whether to inject a kind of fault. Each such
// decision is called a draw; see Plan.Draw.
type Moment uint8

const (
	// Called kinds are drawn at each call that they can affect.
	Called Moment = iota
	// Scheduled kinds are drawn periodically, once sim.World.Unleash has been called.
	Scheduled
	// Crashing kinds are drawn when a node crashes or restarts, to decide the effects.
	Crashing
)

// Entry describes a kind.
type Entry struct {
	// Name identifies the kind in decision lists, event logs and flags.
	Name string
	// Doc describes the fault in one sentence.
	Doc string
	// Millionths is the probability per draw, in millionths. Scheduled kinds are drawn once per tick.
	Millionths uint32
	Moment     Moment
	// Optional kinds are disabled unless requested by name.
	Optional bool
}

// Describe returns the catalogue entry for k.
func (k Kind) Describe() Entry { return catalogue[k] }

// Seldom reports whether swarm testing enables k for only one seed in seldomOneIn. A seed enables
// either all Seldom kinds or none.
func (k Kind) Seldom() bool {
	return k == NodeCrashAtPlace || k == NodeTerminate || k == NodeOutage || k == DiskStartError ||
		k == DiskErrorAtPlace
}

// Rare reports whether swarm testing enables k for only one seed in rareOneIn.
func (k Kind) Rare() bool { return k == DiskDirectoryError }

// String returns the kind's name.
func (k Kind) String() string {
	if k >= Kinds {
		return "unknown"
	}
	return catalogue[k].Name
}

// ParseKind finds a kind by name.
func ParseKind(name string) (Kind, bool) {
	for k := range catalogue {
		if catalogue[k].Name == name {
			return Kind(k), true
		}
	}
	return 0, false
}

// All lists the kinds of faults, without Operation, in the catalogue's order.
func All() []Kind {
	var all []Kind
	for k := Operation + 1; k < Kinds; k++ {
		all = append(all, k)
	}
	return all
}

// catalogue describes every kind. It is read-only.
var catalogue = [Kinds]Entry{
	Operation: {"operation", "a client performs an operation", 1_000_000, Called, false},

	NodeKill: {"node.kill",
		"kill -9: connections close and the page cache survives", 700_000, Scheduled, false},
	NodePowerLoss: {"node.power-loss",
		"power loss: the page cache is lost and peers are not notified", 700_000, Scheduled, false},
	NodeCrashInIO: {"node.crash-in-io",
		"a kill or power loss during disk I/O", 700_000, Scheduled, false},
	NodeCrashInRecovery: {"node.crash-in-recovery",
		"a kill or power loss during the first disk operations after a restart",
		300_000, Crashing, false},
	NodePause: {"node.pause",
		"the process is paused while its clock keeps running", 500_000, Scheduled, false},
	NodeShardStall: {"node.shard-stall",
		"one shard's thread is paused", 500_000, Scheduled, false},
	NodeClockJump: {"node.clock-jump",
		"the wall clock jumps forward or backward", 500_000, Scheduled, false},
	NodeReshard: {"node.reshard",
		"the node restarts with a different shard count", 300_000, Crashing, false},

	NetworkSpike: {"network.spike",
		"a latency spike delays data", 3_000, Called, false},
	NetworkSplit: {"network.split",
		"data arrives in two fragments", 50_000, Called, false},
	NetworkLinger: {"network.linger",
		"data from a killed process arrives after a long delay", 200_000, Crashing, false},
	NetworkSlowSend: {"network.slow-send",
		"transmission is delayed, so file ranges are read late", 10_000, Called, false},
	NetworkReset: {"network.reset",
		"a connection is reset mid-stream", 500, Called, false},
	NetworkHalfOpen: {"network.half-open",
		"a connection silently drops all data", 100, Called, false},
	NetworkDialRefused: {"network.dial-refused",
		"a connection to a listening port is refused", 20_000, Called, false},
	NetworkDialHang: {"network.dial-hang",
		"a connection attempt hangs", 20_000, Called, false},
	LinkPartition: {"network.cut",
		"the link between two nodes is temporarily down", 500_000, Scheduled, false},
	LinkPartitionOneWay: {"network.cut-one-way",
		"a link is temporarily down in one direction", 500_000, Scheduled, false},
	NetworkSlowLink: {"network.slow-link",
		"a link temporarily has high latency", 500_000, Scheduled, false},

	DiskLostPages: {"disk.lost-pages",
		"a power loss discards some of a file's unsynced pages", 700_000, Crashing, false},
	DiskTornPages: {"disk.torn-pages",
		"a power loss tears unsynced pages at sector boundaries", 500_000, Crashing, false},
	DiskLostEntries: {"disk.lost-entries",
		"a power loss discards some unsynced directory operations", 700_000, Crashing, false},
	DiskTornThrough: {"disk.torn-through",
		"a crash during a write-through leaves a mix of old and new blocks", 700_000, Crashing, false},
	DiskSyncError: {"disk.sync-error",
		"fsync fails: the pages stay cached but never reach the disk",
		500, Called, false},
	DiskWritebackError: {"disk.writeback-error",
		"writeback fails: only the next fsync reports the lost pages", 500, Called, false},
	DiskSyncDirError: {"disk.sync-dir-error",
		"a directory sync fails", 500, Called, false},
	DiskThroughError: {"disk.through-error",
		"a write-through fails, leaving a mix of old and new blocks", 300, Called, false},
	DiskReadError: {"disk.read-error",
		"a read fails once", 500, Called, false},
	DiskReadErrorLatent: {"disk.read-error-latent",
		"a page is unreadable until it is rewritten or faults end", 300, Called, false},
	DiskWriteError: {"disk.write-error",
		"a write to the page cache fails partway", 50, Called, false},
	DiskFull: {"disk.full",
		"the disk temporarily has little or no free space", 400_000, Scheduled, false},
	DiskStall: {"disk.stall",
		"all disk operations temporarily hang", 500_000, Scheduled, false},
	DiskSlowOperation: {"disk.slow-operation",
		"a latency spike delays one disk operation", 10_000, Called, false},
	DiskEvict: {"disk.evict",
		"a clean page is evicted from the page cache just before a read", 10_000, Called, false},
	DiskBitRot: {"disk.bit-rot",
		"stored data is damaged: a bit flips, or a scenario removes or replaces files",
		500_000, Scheduled, true},
	DiskLostReserve: {"disk.lost-reserve",
		"a file's reserved space is unavailable on a full disk", 500_000, Called, false},

	NodeCrashAtPlace: {"node.crash-at-place",
		"a targeted crash: before, during or after a chosen operation on a chosen file type",
		900_000, Scheduled, false},
	NodeTerminate: {"node.terminate",
		"SIGTERM: the node starts a controlled shutdown", 700_000, Scheduled, false},
	DiskDirectoryError: {"disk.directory-error",
		"creating, opening, listing, truncating, renaming or removing a file or directory fails",
		1_000, Called, false},
	NodeOutage: {"node.outage",
		"all nodes lose power at once, sometimes during a disk stall",
		500_000, Scheduled, false},
	NodeChase: {"node.chase",
		"the node with the most leaderships crashes, followed by several of its successors",
		600_000, Scheduled, false},
	NetworkLate: {"network.late",
		"one connection between two nodes is delayed in one direction",
		500_000, Scheduled, false},
	DiskStartError: {"disk.start-error",
		"one of the first disk operations after a restart fails",
		700_000, Crashing, false},
	DiskErrorAtPlace: {"disk.error-at-place",
		"a targeted I/O error: a chosen operation on a chosen file type fails",
		700_000, Scheduled, false},
	NodeLostAtWrite: {"node.lost-at-write",
		"a node crashes or is isolated just after a write that other nodes act on",
		20_000, Called, false},
	NetworkPartition: {"network.partition",
		"a network partition: an isolated minority or leader, a bridge or a ring",
		400_000, Scheduled, false},
	NodeRollingRestart: {"node.rolling-restart",
		"the nodes shut down cleanly and restart in turn", 200_000, Scheduled, false},
	NodeAfterTransition: {"node.after-transition",
		"a crash, stall, partition or disk fault right after a state transition, such as a new epoch",
		300_000, Called, false},
	NodeNoDescriptors: {"node.no-descriptors",
		"the process temporarily has few or no file descriptors left", 400_000, Scheduled, false},
	DiskNoInodes: {"disk.no-inodes",
		"the disk temporarily has few or no inodes left", 300_000, Scheduled, false},
	DiskLostWrite: {"disk.lost-write",
		"a write succeeds, but the device keeps the old contents (workload lost-writes)",
		300_000, Called, true},
	DiskMisdirectedWrite: {"disk.misdirected-write",
		"a write succeeds, but overwrites other blocks instead (workload lost-writes)",
		300_000, Called, true},
	DiskErrorAtCallSite: {"disk.error-at-call-site",
		"an I/O error that is equally likely at every call site (workload io-errors)",
		150_000, Called, true},
	NodeLateMessage: {"node.late-message",
		"messages from one shard to another are delayed (workload races)", 10_000, Called, true},

	ObjectsDelay: {"objects.delay",
		"a request to the object store is slow, stalls or hangs, or all transfers share a slow link",
		20_000, Called, false},
	ObjectsError: {"objects.error",
		"a request to the object store fails before or after its effect", 30_000, Called, false},
	ObjectsLate: {"objects.late",
		"a write to the object store fails, but takes effect up to 30 s later", 30_000, Called, false},
	ObjectsOutage: {"objects.outage",
		"the object store temporarily rejects or ignores reads or writes of one node or all",
		3_000, Called, false},
	ObjectsBadRead: {"objects.bad-read",
		"an object arrives truncated or with a flipped bit, or a listing is stale or short",
		30_000, Called, false},
	NodeCrashAtObject: {"node.crash-at-object",
		"a kill or power loss before, during or after a write to the object store",
		10_000, Called, false},

	NetworkHold: {"network.hold",
		"a message between nodes is held: one message, or a replica's fetches, until the related " +
			"state changes",
		400_000, Called, false},
}
