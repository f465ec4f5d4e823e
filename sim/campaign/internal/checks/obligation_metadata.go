package checks

import (
	"time"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/sim/internal/disturbance"
	"odradek/sim/logaudit"
)

// snapshotFacts describes the metadata snapshots of one process.
type snapshotFacts struct {
	// writtenAt is when it last wrote one, or 0. installed is set once it has received one.
	writtenAt kafka.Instant
	installed bool
	// countedFrom is the latest offset at which the process may have begun to count bytes, and log
	// has its files.
	countedFrom kafka.Offset
	log         logaudit.Files
}

// metadataDir is the directory of the metadata log.
const metadataDir = kafka.MetadataTopic + "-0"

// shortages are the faults after which a node skips a snapshot.
const shortages = disturbance.DiskFull | disturbance.NoDescriptors

// findSnapshot finds a node whose committed metadata has grown by the limit. It starts to count
// again after a snapshot has failed.
func findSnapshot(s *survey, n *surveyedNode) {
	q, facts := n.Quorum(), &n.snapshots
	if q == nil || !n.isServing() {
		return
	}
	applied := n.view.Image.Provenance().LastOffset + 1
	if facts.countedFrom == 0 || n.Had(shortages, s.previous.now) {
		facts.countedFrom = applied
	}
	limit := n.number(config.MetadataSnapshotBytes)
	if q.Log.SizeBytes() < limit || !facts.log.Read(n.Disk(), q.Log) {
		return
	}
	from := facts.countedFrom
	for _, end := range offsetsOf(n.Disk().Names(metadataDir), ".checkpoint") {
		from = max(from, end)
	}
	if facts.log.BytesBetween(from, applied) >= limit {
		s.owe(n, 0, s.together(n), "has written no metadata snapshot since offset %d", from)
	}
}

// tokenCheckInterval is how often the active controller removes expired delegation tokens.
const tokenCheckInterval = time.Minute

// findMetadataLeftovers finds expired tokens, and the files that the newest snapshot has replaced.
//
// Limit of CL-Metadata: After a disk fault, a restart or an installed snapshot, older
// snapshots and segments remain until the node writes another snapshot.
func findMetadataLeftovers(s *survey, n *surveyedNode) {
	if !n.isServing() {
		return
	}
	start, snapshots := kafka.Offset(0), offsetsOf(n.Disk().Names(metadataDir), ".checkpoint")
	if facts := &n.snapshots; len(snapshots) > 0 && facts.writtenAt > 0 && !facts.installed &&
		!n.Had(diskFailures, facts.writtenAt) {
		start = snapshots[len(snapshots)-1]
		for _, old := range snapshots[:len(snapshots)-1] {
			s.owe(n, 0, s.together(n), "keeps the metadata snapshot at offset %d next to that at %d",
				old, start)
		}
	}
	s.findLogFiles(n, n.Disk(), metadataDir, start)
	if len(s.nodes) > 1 && n != s.leader {
		return
	}
	for token := range n.view.Image.Tokens() {
		if token.ExpirationTimestamp >= n.Wall() {
			continue
		}
		lost := s.together(n) + s.trustedClock(n, 0)
		if n == s.leader {
			lost += s.withController()
		}
		s.owe(n, tokenCheckInterval, lost, "keeps the expired delegation token %s", token.TokenID)
	}
}
