package storage

import (
	"encoding/binary"
	"slices"

	"odradek/core/base/textsum"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
)

// For each replica, the catalogue has its log directory and whether it has had records. It is kept
// in the metadata directory, so it outlives a data disk, a partition directory and a log's State.
//
// Invariants, which the Store maintains:
//   - No record counts as flushed before the replica's entry durably has hadRecords.
//   - A copy in an entry's Dir or Target has all flushed records, unless an operator replaced it.
//   - The lack of an entry proves nothing while catalogNode.Outdated is set.
//
// Read catalog_decide.go next, then catalog_format.go and catalog_file.go.

// replicaHistory is what is known about a replica's records. Its values are stored.
type replicaHistory uint8

const (
	// noRecords means that the replica has never flushed a record.
	noRecords replicaHistory = iota
	// unknownHistory means that only an unavailable directory can show whether the replica had
	// records.
	unknownHistory
	// afterBackup means that the node was restored from a backup that may predate its records.
	afterBackup
	// hadRecords means that the replica's log end offset has been above 0.
	hadRecords
)

// catalogEntry describes a replica. The zero value stands for one that is not in the catalogue.
type catalogEntry struct {
	// Dir is the replica's log directory, or zero if that is unknown.
	Dir record.UUID
	// Target is a directory to which the node or an operator is moving the replica, or zero.
	Target  record.UUID
	History replicaHistory
	// Inferred is set if the entry was derived from the files of another program.
	Inferred bool
	// Offline is set if the last startup kept the replica offline.
	Offline bool
	// Listed is set if that startup found the replica's line in recovery-point-offset-checkpoint. An
	// operator who removes the line accepts the loss.
	Listed bool
}

// catalogReplica is an entry with its key.
type catalogReplica struct {
	ID kafka.TopicPartition
	catalogEntry
}

// runID identifies a journal run. Every startup of Odradek, of any release, begins a new one.
type runID struct {
	Number uint64
	// SaltSum distinguishes runs with the same number.
	SaltSum uint32
}

// runIDOf returns the identity of a journal run.
func runIDOf(r journal.Run) runID {
	return runID{r.Number, textsum.Sum(binary.LittleEndian.AppendUint64(nil, r.Salt))}
}

// catalogStamp lists the runs in which the next startup may find a log directory.
type catalogStamp struct {
	Dir record.UUID
	// Served is the last run that has opened partitions. Found and Next are set while a startup is
	// replacing the former run by the latter.
	Served, Found, Next runID
	// Closed is set once a shutdown has durably removed the journals of Served.
	Closed bool
}

// Has reports whether the stamp lists a run.
func (s catalogStamp) Has(r runID) bool { return r == s.Served || r == s.Found || r == s.Next }

// catalogNode holds the facts about the whole node. Its flags last until a startup has reconciled
// the replicas, even across crashes.
type catalogNode struct {
	// Outdated is set if replicas may have changed without the catalogue.
	Outdated bool
	// Restored is set if the cluster or a data directory shows that the catalogue is from a backup.
	Restored bool
	// RolledBack is set if a data directory or the catalogue is not as the last run left it.
	RolledBack bool
	// Epoch is that of the last broker registration that a startup found in the metadata.
	Epoch kafka.BrokerEpoch
	// Incarnations has a prefix of the IDs with which the node last tried to register, newest first.
	Incarnations [6][8]byte
}

// HasRegistered reports whether AddIncarnation was ever called.
func (n *catalogNode) HasRegistered() bool { return n.Incarnations[0] != [8]byte{} }

// AddIncarnation records the ID of a registration that is about to be sent. It ignores zero.
func (n *catalogNode) AddIncarnation(id record.UUID) {
	if id != (record.UUID{}) {
		copy(n.Incarnations[1:], n.Incarnations[:])
		n.Incarnations[0] = [8]byte(id[:])
	}
}

// Knows reports whether a registration was made or seen by a process that kept this catalogue.
func (n *catalogNode) Knows(epoch kafka.BrokerEpoch, incarnation record.UUID) bool {
	return epoch <= n.Epoch || slices.Contains(n.Incarnations[:], [8]byte(incarnation[:]))
}

// stampsMax bounds the stamps of directories that are gone. If a directory returns after its stamp
// was dropped, the catalogue counts as outdated.
const stampsMax = 1024

// catalogContents is the catalogue in memory.
type catalogContents struct {
	node catalogNode
	// firstWrites counts the commits in which a replica got its first records in a directory, and
	// the shutdowns. A snapshot from before any of them has a lower count.
	firstWrites uint64
	// stamps are ordered by their last change.
	stamps   []catalogStamp
	replicas []catalogReplica
	// index has the positions in replicas.
	index map[kafka.TopicPartition]int32
}

// Node returns the facts about the node.
func (c *catalogContents) Node() catalogNode { return c.node }

// FirstWrites returns the count of first writes, which may not be durable yet.
func (c *catalogContents) FirstWrites() uint64 { return c.firstWrites }

// Stamp returns a directory's stamp, or zero.
func (c *catalogContents) Stamp(dir record.UUID) catalogStamp {
	for _, s := range c.stamps {
		if s.Dir == dir {
			return s
		}
	}
	return catalogStamp{}
}

// Entry returns a replica's entry, or zero.
func (c *catalogContents) Entry(id kafka.TopicPartition) catalogEntry {
	if at, found := c.index[id]; found {
		return c.replicas[at].catalogEntry
	}
	return catalogEntry{}
}

// Replicas returns a copy of all entries.
func (c *catalogContents) Replicas() []catalogReplica { return slices.Clone(c.replicas) }

func (c *catalogContents) putStamp(s catalogStamp) {
	c.stamps = slices.DeleteFunc(c.stamps, func(old catalogStamp) bool { return old.Dir == s.Dir })
	if len(c.stamps) == stampsMax {
		c.stamps = c.stamps[1:]
	}
	c.stamps = append(c.stamps, s)
}

// putReplica stores an entry, or removes it if it is zero.
func (c *catalogContents) putReplica(r catalogReplica) {
	at, found := c.index[r.ID]
	remove := r.catalogEntry == catalogEntry{}
	switch {
	case found && remove:
		last := len(c.replicas) - 1
		c.replicas[at] = c.replicas[last]
		c.index[c.replicas[at].ID] = at
		c.replicas = c.replicas[:last]
		delete(c.index, r.ID)
	case found:
		c.replicas[at] = r
	case !remove:
		c.index[r.ID] = int32(len(c.replicas))
		c.replicas = append(c.replicas, r)
	}
}
