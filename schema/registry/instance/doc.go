// Package instance keeps a registry's state in a Kafka topic. It is deterministic: it reaches the
// cluster and the clock only through a gateway, and starts no goroutine.
//
// A [Follower] reads the topic and publishes immutable snapshots. A [Writer] decides requests
// inside a transaction that fences all other writers, so instances need no election. The two can
// share a thread, or each have their own.
//
// Writers that compete abort each other's transactions, so a bulk load is several times faster
// through one instance.
//
// A second topic repeats each context's highest ID, so that no ID is assigned twice even if the
// first topic is lost. After a restore from a bucket, both may be behind, so IDs are skipped.
//
// If the brokers return to a backup of their disks, both topics lose the newer IDs. Three
// safeguards then keep IDs unique:
//
//   - The clock, if it is right and fewer schemas were lost than seconds have passed since the
//     backup, or since a later restart of an instance. See state.State.SkipElapsed.
//   - The birth time of the broker's metadata directory, if the registry is part of a node on
//     Linux, the directory was recreated from a copy, and fewer than 500,000 schemas were lost. See
//     state.Origin.
//   - The memory of an instance that kept running, if it saves the IDs before another assigns one.
//
// Otherwise the operator must set Config.IDMin. The registry cannot stop instead, because its disks
// are exactly those of a restart. It cannot skip more either: 31-bit IDs last 68 years at one per
// second.
//
// Read follower.go first, then transaction.go. See docs/guides/schemas.md.
package instance
