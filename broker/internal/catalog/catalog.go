package catalog

import (
	"encoding/binary"
	"slices"

	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
	"odradek/internal/storage/textsum"
)

// History is what is known about a replica's records. Its values are stored.
type History uint8

const (
	// NoRecords means that the replica has never flushed a record.
	NoRecords History = iota
	// Unknown means that only an unavailable directory can show whether the replica had records.
	Unknown
	// AfterBackup means that the node was restored from a backup that may predate its records.
	AfterBackup
	// HadRecords means that the replica's log end offset has been above 0.
	HadRecords
)

// Entry describes a replica. The zero value stands for one that is not in the catalogue.
type Entry struct {
	// Dir is the replica's log directory, or zero if that is unknown.
	Dir record.UUID
	// Target is a directory to which the node or an operator is moving the replica, or zero.
	Target  record.UUID
	History History
	// Inferred is set if the entry was derived from the files of another program.
	Inferred bool
	// Offline is set if the last startup kept the replica offline.
	Offline bool
	// Listed is set if that startup told the operator to accept the loss by removing the replica's
	// line from recovery-point-offset-checkpoint.
	Listed bool
}

// Replica is an entry with its key.
type Replica struct {
	ID kafka.TopicPartition
	Entry
}

// Run identifies a journal run. Every startup of Odradek, of any release, begins a new one.
type Run struct {
	Number uint64
	// SaltSum distinguishes runs with the same number.
	SaltSum uint32
}

// RunOf returns the identity of a journal run.
func RunOf(r journal.Run) Run {
	return Run{r.Number, textsum.Sum(binary.LittleEndian.AppendUint64(nil, r.Salt))}
}

// Stamp lists the runs in which the next startup may find a log directory.
type Stamp struct {
	Dir record.UUID
	// Served is the last run that has opened partitions. Found and Next are set while a startup is
	// replacing the former run by the latter.
	Served, Found, Next Run
	// Closed is set once a shutdown has durably removed the journals of Served.
	Closed bool
}

// Has reports whether the stamp lists a run.
func (s Stamp) Has(r Run) bool { return r == s.Served || r == s.Found || r == s.Next }

// Node holds the facts about the whole node. Its flags last until a startup has reconciled the
// replicas, even across crashes.
type Node struct {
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
func (n *Node) HasRegistered() bool { return n.Incarnations[0] != [8]byte{} }

// AddIncarnation records the ID of a registration that is about to be sent. It ignores zero.
func (n *Node) AddIncarnation(id record.UUID) {
	if id != (record.UUID{}) {
		copy(n.Incarnations[1:], n.Incarnations[:])
		n.Incarnations[0] = [8]byte(id[:])
	}
}

// Knows reports whether a registration was made or seen by a process that kept this catalogue.
func (n *Node) Knows(epoch kafka.BrokerEpoch, incarnation record.UUID) bool {
	return epoch <= n.Epoch || slices.Contains(n.Incarnations[:], [8]byte(incarnation[:]))
}

// stampsMax bounds the stamps of directories that are gone. If a directory returns after its stamp
// was dropped, the catalogue counts as outdated.
const stampsMax = 1024

// contents is the catalogue in memory.
type contents struct {
	node Node
	// firstWrites counts the commits in which a replica got its first records in a directory, and
	// the shutdowns. A snapshot from before any of them has a lower count.
	firstWrites uint64
	// stamps are ordered by their last change.
	stamps   []Stamp
	replicas []Replica
	// index has the positions in replicas.
	index map[kafka.TopicPartition]int32
}

// Node returns the facts about the node.
func (c *contents) Node() Node { return c.node }

// FirstWrites returns the count of first writes, which may not be durable yet.
func (c *contents) FirstWrites() uint64 { return c.firstWrites }

// Stamp returns a directory's stamp, or zero.
func (c *contents) Stamp(dir record.UUID) Stamp {
	for _, s := range c.stamps {
		if s.Dir == dir {
			return s
		}
	}
	return Stamp{}
}

// Entry returns a replica's entry, or zero.
func (c *contents) Entry(id kafka.TopicPartition) Entry {
	if at, found := c.index[id]; found {
		return c.replicas[at].Entry
	}
	return Entry{}
}

// Replicas returns a copy of all entries.
func (c *contents) Replicas() []Replica { return slices.Clone(c.replicas) }

func (c *contents) putStamp(s Stamp) {
	c.stamps = slices.DeleteFunc(c.stamps, func(old Stamp) bool { return old.Dir == s.Dir })
	if len(c.stamps) == stampsMax {
		c.stamps = c.stamps[1:]
	}
	c.stamps = append(c.stamps, s)
}

// putReplica stores an entry, or removes it if it is zero.
func (c *contents) putReplica(r Replica) {
	at, found := c.index[r.ID]
	remove := r.Entry == Entry{}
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
