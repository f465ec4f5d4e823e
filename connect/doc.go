// Package connect defines connectors: sources, which copy records from another system into topics,
// and sinks, which copy them out. Package worker runs them.
//
// A connector is a [Plugin] that opens a [Source] or a [Sink] for each of its tasks. The worker
// handles conversion, transforms, offsets, transactions, fencing and restarts. To test a connector
// without a worker, pass the result of [Plugin.NewTask] to its open function.
//
// A source is exactly-once if it continues from [Task.Offset] when it is opened. A sink is
// at-least-once, unless it stores its offsets with the data and implements [Resumer]. To continue
// after a restore, such a sink also stores each offset's topic ID and sets Plugin.HandlesRestores.
// Open files and URLs through Task.Access, and declare secrets with the type [Password].
//
// The methods of one source or sink are never called concurrently. They receive the context that
// was passed to the open function, which is cancelled before Close. After an error, the worker
// closes the source or sink, and later opens another at the committed offsets.
//
// An error is transient unless it is a [HaltError]. A sink passes a bad record to Task.Reject.
// [TopicError], Batch.Part and [Task.FailPart] limit a failure to one part of a task.
//
// The folders are the data model (data), the runtime (worker) and the connectors: file, httpsink,
// mirror, postgres and s3. They share these packages in internal:
//
//	herder, control      which worker runs which task, and the operations of a group
//	task                 the loop between a source or sink and the cluster
//	offsets, ledger      source offsets, and how a source continues after a restore
//	pipeline             validates a connector, and runs its converters and transforms
//	convert, transform   converters and transforms
//	exact, temporal      the header with exact values, and the types of times
//	jsontext             JSON tokens
//	javaconfig           the settings of Kafka Connect
//	extension            what the worker offers only to built-in connectors
//	httptransport        HTTP clients, with TLS and proxies
//	integration          tests with real servers
//	simulation           the herder and the tasks under simulated faults
//
// Read plugin.go first, then source.go or sink.go. examples/connector passes a plugin to
// worker.Serve. See docs/guides/connect.md.
package connect
