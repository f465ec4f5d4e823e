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
// Read plugin.go first, then source.go or sink.go. examples/connector passes a plugin to
// worker.Serve. See docs/guides/connect.md.
package connect
