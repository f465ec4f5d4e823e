// Package storage opens a shard's journal and logs from the result of recovery, and reconciles the
// recovered logs with the metadata at startup.
//
// A log that the metadata does not list is moved aside. It is deleted only if the metadata records
// the deletion of its topic. See docs/storage.md.
package storage
