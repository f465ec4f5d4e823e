// Package watermark keeps time order across repartition topics.
//
// The goal is the order of a single task that reads all partitions: lowest time first, and each
// partition in offset order. A record's order time is therefore the highest event time so far in
// its input partition, which ignores skipped records and is forgotten whenever the task has caught
// up. A derived record has the order time of its cause, whatever its own timestamp is.
//
//	writer 0 --+                            +-- lane 0 --+
//	writer 1 --+--> repartition partition --+-- lane 1 --+--> lowest order time first
//	    |                                          ^
//	    +--> committed offsets --> Tracker --> Promise
//
// A writer, an upstream task, labels each record with its own number and the order time. The
// reader's [Merger] queues each writer's records in a lane. While no lane is empty, the lowest head
// is next. For an empty lane it needs a [Promise] that no earlier record will follow.
//
// Promises do not travel in the topic, where version 0.4 would take them for data. A writer commits
// a watermark with each input offset: the lowest order time that it has yet to process there. A
// reader that waits samples those offsets and the ends of the inputs, and its [Tracker] derives the
// promises. A writer that has reached the end delays nothing that existed before the sample, so
// idle partitions need no timeout and no heartbeat.
//
// After partitions were added to an input, a lane may be missing. The engine checks for that before
// each commit, and then repeats the transaction.
//
// A record does not wait for input that was produced after it was first sampled, even if that has
// lower times. Steady input from a clock that is behind would otherwise delay it by the whole skew.
//
// Writers never wait for readers, and the earliest record of the application waits for no other, so
// there is no deadlock. A merger bounds its memory by dropping records and fetching them again.
// Waiting records thus stay in their topic instead of a store, and a commit has one position for
// each writer.
//
// Read promise.go first, then merger.go. The file graph/order.go selects the topics, and
// task/order.go chooses among a task's inputs. The file graph/loop.go keeps a task from waiting for
// its own output.
package watermark
