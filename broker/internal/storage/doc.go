// Package storage manages the log directories of a node. It recovers them, opens a shard's journal
// and logs in each, reconciles the recovered logs with the metadata, places new logs, and takes a
// failed directory offline.
//
// A log that the metadata does not list is moved aside. It is deleted only if the metadata records
// the deletion of its topic. A replica that may have had records never gets an empty log until
// Discard is called for it. A log stays offline if an absent directory may have a newer copy and
// the controller could elect this replica as leader (unconfirmed.go).
//
// Read dir.go, store.go, locate.go and strays.go. See docs/internals/storage.md and
// docs/operate/disks.md.
package storage
