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
// Callbacks receive the zero value for a null key or value, and a nil pointer, interface or []byte
// that they return is null. A null key or value stays null unless the step replaces it. Use
// [Nullable] to tell null from the zero value.
//
// # Time
//
// A task processes one partition of each of its input topics, always taking the next record with
// the lowest event time. It waits for an input that has lag, but not for one that is caught up. Its
// stream time is the highest event time so far; see also [EventTime],
// [Topology.LimitTimeAhead] and [Topology.AdvanceWhenIdle].
//
// # Changes
//
// The names of stores and repartition topics identify durable data. An application records its
// topology in the cluster, and [Run] refuses a change that would give wrong results with
// [ErrIncompatible]. The error lists the choices, such as [Topology.RenameStore] and
// [Topology.DiscardStore].
package streams
