package shape

import (
	"slices"

	"odradek/sim/disk"
)

// The code in crash_points_*.go classifies the files of a log directory, and lists the disk
// operations on them at which the simulator injects crashes and I/O errors.
//
// A new kind of broker file needs an entry in fileKinds, or no fault targets it.

// fileKind is a kind of file or directory that brokers change.
type fileKind struct {
	name string
	// pattern matches the paths of this kind.
	pattern glob
	// verbs are the operations that brokers perform on such files.
	verbs []disk.Verb
}

// MetadataSnapshot is the kind of metadata snapshot files. Scenarios use it to target crashes.
const MetadataSnapshot = "metadata snapshot"

// CompactedIndex is the kind of the index files that a compaction is still writing. The broker
// truncates such a file only after a failed write.
const CompactedIndex = "compacted index"

// otherFile is the kind of unclassified files.
const otherFile = "other"

// replaced lists the operations of env.ReplaceFile. The temporary file has the same kind as the
// file that it replaces.
var replaced = []disk.Verb{disk.Create, disk.Write, disk.Sync, disk.Rename}

// fileKinds lists the kinds. The first match wins.
var fileKinds = []fileKind{
	{"log directory", globOf(""), verbs(disk.SyncDir)},
	{"journal directory", globOf("journal"), verbs(disk.MakeDir, disk.SyncDir, disk.Remove)},
	{"journal", globOf("journal/*-*"),
		verbs(disk.Create, disk.Preallocate, disk.Sync, disk.WriteThrough, disk.Remove)},
	{"journal base", globOf("journal/base*"), replacedOr(disk.Remove)},
	{"journal note", globOf("odradek.journal-needed*"), replacedOr(disk.Remove)},
	{BrokerEpochFile, globOf("odradek.broker-epoch*"), replacedOr(disk.Remove)},
	{WatermarksFile, globOf("odradek.high-watermarks*"), replacedOr(disk.Remove)},
	{ScrubFile, globOf("odradek.scrub-*"), replacedOr(disk.Remove)},
	{ClockFile, globOf("odradek.clock*"), replacedOr(disk.Remove)},
	{"replica catalogue", globOf("odradek.replicas*"), replacedOr(disk.Remove)},
	{"log states", globOf("odradek.log-states*"), replacedOr(disk.Remove)},
	{"meta.properties", globOf("meta.properties*"), replacedOr(disk.Remove)},
	{"recovery point checkpoint", globOf("recovery-point-offset-checkpoint*"),
		replacedOr(disk.Remove)},
	{"log start checkpoint", globOf("log-start-offset-checkpoint*"), replacedOr(disk.Remove)},
	{"cleaner checkpoint", globOf("cleaner-offset-checkpoint*"), replacedOr(disk.Remove)},
	{"clean shutdown mark", globOf(".kafka_cleanshutdown*"), replacedOr(disk.Remove)},
	{"file of a deleted partition", globOf("*-delete/*"), verbs(disk.Remove)},
	{"deleted partition directory", globOf("*-delete"), verbs(disk.Rename, disk.Remove)},
	{"stray partition directory", globOf("*-stray"), verbs(disk.Rename)},
	{MetadataSnapshot, globOf("__cluster_metadata-0/*.checkpoint*"), replacedOr(disk.Remove)},
	{QuorumState, globOf("__cluster_metadata-0/quorum-state*"), replaced},
	{"compacted segment", globOf("*/*.log.*.cleaned"),
		verbs(disk.Create, disk.Write, disk.Sync, disk.Remove)},
	{CompactedIndex, globOf("*/*.cleaned"),
		verbs(disk.Create, disk.Write, disk.Sync, disk.Truncate, disk.Remove)},
	{"segment", globOf("*/*.log"),
		verbs(disk.Create, disk.Reserve, disk.Write, disk.StartWriteback, disk.Sync, disk.Truncate,
			disk.Rename, disk.Remove)},
	{TransactionIndex, globOf("*/*.txnindex"), indexVerbs},
	{DeletedByKafka, globOf("*/*.deleted"), verbs(disk.Remove)},
	{"offset index", globOf("*/*.index"), indexVerbs},
	{"time index", globOf("*/*.timeindex"), indexVerbs},
	{"producer snapshot", globOf("*/*.snapshot*"), replacedOr(disk.Remove)},
	{"epoch checkpoint", globOf("*/leader-epoch-checkpoint*"), replacedOr(disk.Remove)},
	{"partition metadata", globOf("*/partition.metadata*"), replacedOr(disk.Remove)},
	{OffloadMarker, globOf("*/odradek.offloaded"),
		verbs(disk.Create, disk.Write, disk.Sync, disk.Remove)},
	{RemoteCache, globOf("odradek.remote-cache-*"),
		verbs(disk.Create, disk.Remove, disk.Preallocate, disk.Write)},
	{"partition directory", globOf("*-*"), verbs(disk.MakeDir, disk.SyncDir, disk.Remove)},
}

// The kinds of files that only some runs have: see Shape.CrashPoints.
const (
	QuorumState      = "quorum state"
	BrokerEpochFile  = "broker epoch"
	WatermarksFile   = "high watermark checkpoint"
	ClockFile        = "recorded time"
	ScrubFile        = "scrub position"
	TransactionIndex = "transaction index"
	DeletedByKafka   = "file that Kafka has deleted"
	OffloadMarker    = "offload marker"
	RemoteCache      = "cached remote segment"
)

// indexVerbs are the operations on a segment's indexes.
var indexVerbs = verbs(disk.Create, disk.Write, disk.Sync, disk.Truncate, disk.Rename, disk.Remove)

func verbs(list ...disk.Verb) []disk.Verb { return list }

func replacedOr(more ...disk.Verb) []disk.Verb { return slices.Concat(replaced, more) }

// FileKindOf returns the kind of the file at a path.
func FileKindOf(name string) string {
	for i := range fileKinds {
		if k := &fileKinds[i]; k.pattern.matches(name) {
			return k.name
		}
	}
	return otherFile
}

// AllCrashPoints lists the crash points: the operations that persist or remove data.
func AllCrashPoints() []disk.Place {
	var all []disk.Place
	for _, k := range fileKinds {
		for _, v := range k.verbs {
			all = append(all, disk.Place{Verb: v, File: k.name})
		}
	}
	return all
}

// shutdownFiles lists the kinds of files that a clean shutdown writes or removes.
var shutdownFiles = []string{"log states", "recovery point checkpoint", "log start checkpoint",
	"cleaner checkpoint", "clean shutdown mark", "journal directory", "journal", "journal base",
	"journal note"}

// ShutdownCrashPoints returns the crash points that a clean shutdown reaches.
func ShutdownCrashPoints() []disk.Place {
	return slices.DeleteFunc(AllCrashPoints(), func(p disk.Place) bool {
		return !slices.Contains(shutdownFiles, p.File)
	})
}

// MoveCrashPoints returns the crash points of a move between log directories. They refer to deleted
// partitions because the copy's directory is named like a deleted partition until the copy is
// complete.
func MoveCrashPoints() []disk.Place {
	return []disk.Place{
		{Verb: disk.Write, File: "file of a deleted partition"},
		{Verb: disk.Sync, File: "file of a deleted partition"},
		{Verb: disk.SyncDir, File: "deleted partition directory"},
		{Verb: disk.Rename, File: "partition directory"},
		{Verb: disk.SyncDir, File: "log directory"},
		{Verb: disk.Rename, File: "deleted partition directory"},
	}
}
