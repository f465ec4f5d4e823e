// Package restored has what the worker and its sinks share for a partition with a connect.Ancestry.
//
// Three positions can disagree after a restore: the target's, the consumer group's and the restored
// end. The worker limits the group's offset to the restored end, and a sink does the same for its
// target's with connect.Task.TranslateOffset. A topic whose position is unknown halts.
package restored
