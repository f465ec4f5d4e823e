// Package salvage recovers batches that an open log cannot return. It reads them from the segment
// files of a log that is offline or set aside, and identifies the batches of a corrupt range in
// another replica, even if that replica is shorter or was compacted differently.
//
// It never changes the files that it reads, and never returns a batch that fails its CRC.
//
// Read files.go and identify.go. See docs/operate/disks.md.
package salvage
