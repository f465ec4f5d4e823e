// Package streams processes Kafka topics, exactly once by default. It works with Odradek and with
// Apache Kafka, and follows the names and semantics of Kafka Streams.
//
//	t := streams.NewTopology("wordcount")
//	lines := streams.From(t, "lines", streams.String, streams.String)
//	words := streams.FlatMapValues(lines, strings.Fields)
//	word := func(_, w string) string { return w }
//	byWord := streams.GroupBy(words, "words", word, streams.String, streams.String)
//	byWord.Count("counts").ToStream().To("counts", streams.String, streams.Decimal)
//	err := streams.Run(ctx, t, streams.Config{})
//
// Start more processes to scale out. Package streamstest runs a topology in unit tests and in the
// simulator, and docs/guides/streams.md has a tutorial.
//
// # Steps
//
// A step that can change the key or value type is a function, such as [MapValues]; the others are
// methods, such as [Stream.Filter]. [Process] adds a custom step with stores and timers.
//
// A [Codec] stays attached to a stream while the type is unchanged. After a change of type, call
// [Stream.WithCodecs] before a step that stores or repartitions the records.
//
// # Callbacks
//
// A callback may run again for the same record after a crash, and concurrently for different
// partitions. Its results should depend only on its arguments and its stores. A returned error or
// a panic follows the [ErrorPolicy]; an error that is marked as [Transient] is retried first.
//
// # Null
//
// Callbacks receive the zero value for a null key, and a nil pointer, interface or []byte that they
// return is null. A null value is a delete; see [Stream]. Use [Nullable] to tell null from the zero
// value.
//
// # Time
//
// A task processes one partition of each of its input topics, always taking the next record with
// the lowest event time. It waits for an input that has lag, but not for one that is caught up. Its
// stream time is the highest event time so far, but does not pass the wall clock; see also
// [EventTime], [Topology.LimitTimeAhead] and [Topology.AdvanceWhenIdle].
//
// # Order across repartition topics
//
// Records keep their time order across repartition topics: lowest time first, and each partition in
// offset order. At equal times, a table's row precedes the stream record that joins it. Input that
// is produced after later records were processed still needs a [Windows.Grace].
//
// A task therefore waits for its upstream tasks. That adds up to about two commit intervals of
// latency, also with Config.AtLeastOnce, and an upstream task that is down holds up those after it.
// Waiting records take 64 MiB per thread, and at worst twice that for each repartition topic. Steps
// whose final rows do not depend on the order do not wait, unless a later step does. They are Count
// without windows or a [TTL], aggregations after [GroupTableBy], and joins of tables. Their
// intermediate updates can differ in a backlog.
//
// [Stream.ArrivalOrder] turns the waiting off for the steps after it, and Config.ArrivalOrder for
// all steps. In a few topologies a task would wait for its own output; see [Topology.PreferOrder].
//
// # Rebalances
//
// A task that stays on its instance keeps processing, committing and serving queries during a
// rebalance. A task that moves is released in one rebalance and assigned in a second. The tasks of
// an instance that has left or crashed move in a single rebalance. Opening or closing a large store
// blocks the other tasks of its thread.
//
// During a rolling restart, the tasks of a changed subtopology move only to the latest version of
// the topology. Those of a removed, split or merged subtopology stop, and the latest version runs
// their successors.
//
// # Limits
//
// All output of one record is buffered in memory, including the windows that it closes, the rows
// that it expires and the foreign-key rows that it updates.
//
// A commit records each store and each upstream task in the offset metadata. Raise the brokers'
// offset.metadata.max.bytes if a task has more than about 500 upstream tasks, or a subtopology has
// more than about 240 stores. With TTLs that limit is 175 stores, or 110 if the TTLs differ.
//
// # Differences from Kafka Streams
//
// Deletes pass through filters and joins with tables, and windows do not count them. A left or
// outer join of streams waits for the grace even if a record arrives after the end of its window.
//
// Exactly-once processing is the default, and local state survives a crash. Stores need names and
// are in memory by default, and [Table.Coalesce] replaces the update cache. Timers and punctuators
// are durable. Updates of sessions keep their headers. Internal topics have their own formats, so a
// Go application cannot join or take over a Java one.
//
// Kafka Streams has no time order across repartition topics and no TTL, and does not close windows
// on idle input. This package has no cogroups or queries of standbys.
//
// # Changes
//
// The names of stores and repartition topics identify durable data. An application records its
// topology in the cluster, and [Run] refuses a change that would give wrong results with
// [ErrIncompatible]. The error lists the choices, such as [Topology.RenameStore] and
// [Topology.DiscardStore].
//
// # Folders
//
// schemas has codecs for a schema registry, state and pebblestore have the backends of stores, and
// streamstest tests topologies. The implementation is in internal:
//
//	graph, flow      the untyped topology, and the typed operators between its nodes
//	table, window    the operators on tables and windows
//	store            a task's view of a store
//	task             runs one subtopology for one partition
//	watermark        keeps time order across repartition topics
//	engine           one member of the group: it restores, feeds and commits its tasks
//	assign           distributes the tasks among the members
//	topics           prepares the cluster for a topology
//	changelog        keeps local stores equal to their changelogs
//	recovery         continues after the topics were restored from a backup
//	driver           runs a topology synchronously, for streamstest
//	statetest        the contract test of backends
package streams
