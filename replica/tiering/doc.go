// Package tiering moves the old records of a shard's partitions to an object store, and reads them
// from there. It also backs up state topics. Package remote defines the objects.
//
//	leader          upload.go, mirror.go   copies committed records, and commits the manifest
//	                exposure.go            decides when they are due, and reports what is only local
//	                merge.go, repeats.go   merges small segments, and omits repeated offset commits
//	                expire.go              applies the total retention, and deletes orphans
//	                recover.go             adopts the manifest after an unclean election or a restore
//	every replica   offload.go             deletes local segments that the manifest covers
//	                check_segments.go      checks that their objects exist, and replaces lost ones
//	                history.go             checks that the manifest has this log's records
//	                cache.go, read.go      serves remote records
//	                reader.go, admit.go    decides what to download, and when
//	                prefix.go              lets a follower start after the remote records
//
// # Invariants
//
//   - Only durable records below the last stable offset are uploaded. A deposed leader can
//     therefore add only records that its cleanly elected successor has.
//   - A local segment is deleted only after this replica has read a manifest that covers it and
//     agrees with its log.
//   - Objects are deleted only after the ISR has stored a log start offset above them.
//   - Only three things wait for the store: a read of remote records, an unclean election, and a
//     follower that is behind the leader's local log. DeleteRecords on a repartition topic waits
//     briefly, and then succeeds without it.
//
// The manifest names its writer's generation and leader epoch, and an earlier writer stops. A clean
// election therefore needs no request, and neither does an idle partition.
//
// A new replica gets OFFSET_MOVED_TO_TIERED_STORAGE, and starts at the manifest's end with the
// leader epochs and producer state from there. It copies only the local tail, unless the leader has
// offloaded nothing, and still detects duplicates and divergence.
//
// Read manager.go first, then lead.go. See docs/operate/tiered-storage.md.
package tiering
