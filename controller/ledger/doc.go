// Package ledger is the healer's state in the metadata log. It changes atomically with the
// reassignments that it describes, and survives a controller failover.
//
// The entries are configs of brokers with negative IDs. No such broker exists, so clients can
// neither see nor change them, while Apache Kafka accepts the records.
//
//	broker         key                       value
//	-100           default.mode              the mode of a cluster that was created with a healer
//	-101           TOPIC-ID:PARTITION        a Move as JSON
//	-102           BROKER:DIRECTORY-ID       milliseconds of absence so far
//	-200 to -455   pinned:TOPIC-ID           a bitmap of partitions in base64, lowest bit first
//	               cancelled:TOPIC-ID        likewise
//	               factor:TOPIC-ID           the origin of the replication factor; see Factor
//	-500 to -755   TOPIC-ID:PARTITION        a Debt as JSON
//
// The last byte of a topic's ID selects the broker of a mark, and with the partition added, that of
// a debt. This keeps each config small. Readers ignore an entry that they cannot parse.
//
// A new record type would stop Apache Kafka. A cluster-wide setting would make every broker
// reconfigure all its partitions for each move. Metadata backups omit the ledger.
//
// The package is deterministic. Package healer writes the entries.
package ledger
