package placement

import "odradek/core/kafka"

// Cluster is the input of a plan. It describes the state after all reassignments in flight.
type Cluster struct {
	// Brokers includes every broker that a partition names. One that is missing counts as Leaving.
	Brokers    []Broker
	Partitions []Partition
}

// Role is what a plan may do with a broker.
type Role int8

// The roles.
const (
	// Open brokers keep and receive replicas. Only they take part in balancing.
	Open Role = iota
	// Closed brokers receive nothing, and give up replicas only to repair racks or relieve a disk.
	// They are restarting, cordoned or excluded.
	Closed
	// Leaving brokers are lost or being drained. All their replicas are replaced.
	Leaving
)

// Broker is a node that holds or can hold replicas.
type Broker struct {
	ID kafka.BrokerID
	// Rack is empty if the broker has none. Such a broker shares a rack with no other.
	Rack string
	Role Role
	// Dirs is empty if the capacity is unknown, and then counts as unlimited.
	Dirs []Dir
	// ReplicasMax limits the broker's replicas, unless it is 0.
	ReplicasMax int
}

// Dir is a log directory.
type Dir struct {
	// TotalBytes is the capacity of the file system, or 0 if it is unknown. UsedBytes includes other
	// files, and the data that reassignments in flight have yet to copy.
	TotalBytes, UsedBytes int64
	// DepartingBytes is the part of UsedBytes that reassignments in flight will free. It counts
	// towards the relief of the directory, but is not available to new replicas.
	DepartingBytes int64
	// Closed directories receive nothing.
	Closed bool
	// Relieving continues the relief of a directory that is between the two watermarks.
	Relieving bool
}

// NoDir stands for an unknown directory.
const NoDir = -1

// Freedom is what a plan may do with a partition.
type Freedom int8

// The degrees of freedom. A partition counts towards its brokers' load in any case.
const (
	// Movable partitions may change for any reason.
	Movable Freedom = iota
	// Pinned partitions change only to replace or add replicas.
	Pinned
	// Fixed partitions do not change, and have no obstacles.
	Fixed
)

// Partition is a partition's assignment.
type Partition struct {
	Topic  string
	Number int32
	// Replicas starts with the preferred leader. If that fails, the second replica leads.
	Replicas []kafka.BrokerID
	// Dirs has an index of Broker.Dirs, or NoDir, for each replica. If it is nil, only the directories
	// of brokers with just one are known.
	Dirs []int
	// Lost lists replicas that must be replaced although their broker is not Leaving.
	Lost []kafka.BrokerID
	// Avoid lists brokers that must not gain a replica of this partition.
	Avoid []kafka.BrokerID
	// Claims is set if a lost replica was replaced. Returned has those of Claims.Owed that are ready
	// to get it back.
	Claims   Claims
	Returned []kafka.BrokerID
	// ReplicasMin is like Options.ReplicasMin, for this partition.
	ReplicasMin int
	// Bytes is the size of one replica on local disks.
	Bytes   int64
	Freedom Freedom
}

// Scope selects the goals of a plan. Each scope includes those before it.
type Scope int8

// The scopes.
const (
	// Replace restores the replication factor.
	Replace Scope = iota
	// Relieve also moves replicas off nearly full directories.
	Relieve
	// Repair also spreads each partition over as many racks as possible, and gives replicas back to
	// the brokers of Partition.Returned.
	Repair
	// Balance also evens out each topic, the bytes and the leaders.
	Balance
)

// Options are the goals and limits of a plan.
type Options struct {
	Scope Scope
	// ReplicasMin raises the replication factor, as far as there are brokers.
	ReplicasMin int
	// A directory above HighPercent is relieved until it is at LowPercent. Replacements and rack
	// repairs fill a directory up to HighPercent. All other moves, and replacements that leave a
	// partition in fewer racks, fill it up to LowPercent. 0 stands for 100.
	HighPercent, LowPercent int
	// LocalMoves allows moves between the directories of a broker, which relief then prefers.
	LocalMoves bool
	// NegligibleBytes is a deviation from the mean that is never worth a move.
	NegligibleBytes int64
}
