// Package storage manages the log directories of a node. It recovers them, opens a shard's journal
// and logs in each, reconciles the recovered logs with the metadata, places new logs, and takes a
// failed directory offline. Each directory has its own meta.properties, lock, reserved space and
// checkpoints, and one journal per shard.
//
// A log that the metadata does not list is moved aside. It is deleted only if the metadata records
// the deletion of its topic. A replica that may have had records never gets an empty log until
// Discard is called for it. The replica catalogue records which those are (catalog*.go, record.go),
// and decideStartup chooses what startup does with each replica (locate.go, reconcile.go).
//
// Read dir.go, store.go, reconcile.go and strays.go, and catalog_entry.go for the catalogue. See
// docs/internals/storage.md, docs/internals/integrity.md and docs/operate/disks.md.
package storage
