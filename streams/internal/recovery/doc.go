// Package recovery lets an application continue after its topics were restored from a backup.
//
// A restore ends each partition, and the group's offsets, at another time:
//
//	commit        1    2    3    4
//	offsets       -----------+
//	changelog     ----------------+     ahead: rolled back
//	repartition   ----------------+     ahead: the reader skips the rest
//	output        ------+               behind: a difference
//
// To compare them, each commit records its positions and changelog ends in a manifest.Stamp, its
// output ends in [Facts], and a [Checkpoint] in each changelog that it writes.
//
// [Check.Run] returns every task to its restored commit. If the stores cannot have the state of
// that commit, it moves the task to their latest common checkpoint. Whatever is then lost, repeated
// or unverifiable is a difference, which stops the application until an operator accepts it.
// Lost output is reported instead of rewritten, because it cannot be attributed to commits.
//
// Output is unverifiable if version 0.4 or a tool has committed last, or if a task writes more
// partitions than its offset metadata can list, about 900. With unprocessed input, so is the output
// to topics that are chosen per record, and that of concurrent transactions of several instances.
// An acceptance covers only one restore.
//
// One transaction carries out the repair and stamps the offsets with the new topic IDs. It
// therefore happens once, and nothing changes before it. Read check.go first, then align.go.
//
// A partition that is recovered in place keeps its topic ID; see loss.go. That also handles the
// restore of a topic that the facts had no space for, which a manifest.Omission names instead.
package recovery
