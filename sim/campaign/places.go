package campaign

import (
	"slices"

	"odradek/sim/disk"
)

// fileKind is a kind of file or directory that brokers change.
type fileKind struct {
	name string
	// form is what its path looks like.
	form glob
	// verbs are the operations that brokers do to files of the kind.
	verbs []disk.Verb
}

// metadataSnapshot is a kind of file at which crashes are aimed by name.
const metadataSnapshot = "metadata snapshot"

// otherFile is the kind of files that have none yet.
const otherFile = "other"

// replaced are the operations of env.ReplaceFile: the new file is of the old one's kind.
var replaced = []disk.Verb{disk.Create, disk.Write, disk.Sync, disk.Rename}

// fileKinds are the kinds; a path is of the first one that it looks like.
var fileKinds = []fileKind{
	{"log directory", globOf(""), verbs(disk.SyncDir)},
	{"journal directory", globOf("journal"), verbs(disk.MakeDir, disk.SyncDir, disk.Remove)},
	{"journal", globOf("journal/*-*"),
		verbs(disk.Create, disk.Preallocate, disk.Sync, disk.WriteThrough, disk.Remove)},
	{"journal base", globOf("journal/base*"), replacedOr(disk.Remove)},
	{"journal note", globOf("odradek.journal-needed*"), replacedOr(disk.Remove)},
	{brokerEpochFile, globOf("odradek.broker-epoch*"), replacedOr(disk.Remove)},
	{watermarksFile, globOf("odradek.high-watermarks*"), replacedOr(disk.Remove)},
	{scrubFile, globOf("odradek.scrub-*"), replacedOr(disk.Remove)},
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
	{metadataSnapshot, globOf("__cluster_metadata-0/*.checkpoint*"), replacedOr(disk.Remove)},
	{quorumState, globOf("__cluster_metadata-0/quorum-state*"), replaced},
	{"compacted segment", globOf("*/*.log.*.cleaned"),
		verbs(disk.Create, disk.Write, disk.Sync, disk.Remove)},
	{"compacted index", globOf("*/*.cleaned"), verbs(disk.Create, disk.Write, disk.Sync, disk.Remove)},
	{"segment", globOf("*/*.log"),
		verbs(disk.Create, disk.Reserve, disk.Write, disk.StartWriteback, disk.Sync, disk.Truncate,
			disk.Rename, disk.Remove)},
	{transactionIndex, globOf("*/*.txnindex"), ofIndexes},
	{deletedByKafka, globOf("*/*.deleted"), verbs(disk.Remove)},
	{"offset index", globOf("*/*.index"), ofIndexes},
	{"time index", globOf("*/*.timeindex"), ofIndexes},
	{"producer snapshot", globOf("*/*.snapshot*"), replacedOr(disk.Remove)},
	{"epoch checkpoint", globOf("*/leader-epoch-checkpoint*"), replacedOr(disk.Remove)},
	{"partition metadata", globOf("*/partition.metadata*"), replacedOr(disk.Remove)},
	{"partition directory", globOf("*-*"), verbs(disk.MakeDir, disk.SyncDir, disk.Remove)},
}

// The kinds of files that only some runs have: see places.
const (
	quorumState      = "quorum state"
	brokerEpochFile  = "broker epoch"
	watermarksFile   = "high watermark checkpoint"
	scrubFile        = "scrub position"
	transactionIndex = "transaction index"
	deletedByKafka   = "file that Kafka has deleted"
)

// ofIndexes are the operations on a segment's indexes.
var ofIndexes = verbs(disk.Create, disk.Write, disk.Sync, disk.Truncate, disk.Rename, disk.Remove)

func verbs(list ...disk.Verb) []disk.Verb { return list }

func replacedOr(more ...disk.Verb) []disk.Verb { return slices.Concat(replaced, more) }

// fileKindOf names the kind of what has a path.
func fileKindOf(name string) string {
	for i := range fileKinds {
		if k := &fileKinds[i]; k.form.matches(name) {
			return k.name
		}
	}
	return otherFile
}

// Places are where a broker makes something durable or gives it up: where crashes are aimed at.
func Places() []disk.Place {
	var all []disk.Place
	for _, k := range fileKinds {
		for _, v := range k.verbs {
			all = append(all, disk.Place{Verb: v, File: k.name})
		}
	}
	return all
}

// filesOf are the kinds of files that the narrow workloads are about.
var filesOf = map[string][]string{
	Transactions: {transactionIndex, "producer snapshot", "segment", "compacted segment", "journal"},
	Replication:  {quorumState, "epoch checkpoint", metadataSnapshot},
	Failover:     {"epoch checkpoint"},
}

// places are those that the brokers of a run can come to, and that its workload is about.
func (s *shape) places() []disk.Place {
	return slices.DeleteFunc(Places(), func(p disk.Place) bool {
		if files := filesOf[s.workload]; files != nil {
			return !slices.Contains(files, p.File)
		}
		if slices.Contains([]string{quorumState, brokerEpochFile, watermarksFile, scrubFile}, p.File) {
			return s.nodes == 1
		}
		return s.takeover == 0 && !s.followed &&
			(p.File == transactionIndex && s.transactors == 0 || p.File == deletedByKafka)
	})
}

// PlacesHit says at which of the Places brokers have crashed.
type PlacesHit struct {
	// Places is how many there are, Hit at how many of them a crash came at any moment.
	Places, Hit int
	// Moments counts those before, amid and after the operations of all places, MomentsHit the
	// ones at which a crash came.
	Moments, MomentsHit int
	// Never are the places that were not hit, by name, and NeverAt the moments of the others
	// that were not.
	Never, NeverAt []string
	// Unnamed are places that brokers have come to and that Places does not have.
	Unnamed []string
}

// CountPlaces sums up what the disks of some runs have seen, as sim.Report.Places has it.
func CountPlaces(reached []disk.Reached) PlacesHit {
	var h PlacesHit
	seen := map[disk.Place]disk.Reached{}
	for _, r := range reached {
		seen[r.Place] = r
	}
	for _, p := range Places() {
		var missed []string
		of := seen[p]
		delete(seen, p)
		for moment, crashes := range of.Crashes {
			if at := disk.Moment(moment); at == disk.Amid && !p.Verb.Lasts() {
				continue
			} else if crashes == 0 {
				missed = append(missed, at.String()+" "+p.String())
			} else {
				h.MomentsHit++
			}
			h.Moments++
		}
		h.Places++
		if of.Crashes == ([3]uint64{}) {
			h.Never = append(h.Never, p.String())
			continue
		}
		h.Hit++
		h.NeverAt = append(h.NeverAt, missed...)
	}
	for p := range seen {
		h.Unnamed = append(h.Unnamed, p.String())
	}
	slices.Sort(h.Unnamed)
	return h
}

// followerPlaces omits the files that the simulated follower never writes.
func followerPlaces() []disk.Place {
	return slices.DeleteFunc(Places(),
		func(p disk.Place) bool { return p.File == watermarksFile || p.File == scrubFile })
}
