package checks

import (
	"odradek/broker"
	"odradek/core/kafka"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/disk"
)

// watchSnapshots notes which processes have written their newest metadata snapshot themselves.
func (c *Cleanup) watchSnapshots(n *harness.Node, kind, _ string) {
	switch kind {
	case "snapshot":
		if c.run.Healed {
			c.trimmed[n] = n.Incarnations()
		}
	case broker.SnapshotInstalled:
		c.installed[n] = n.Incarnations()
	}
}

// surveyMetadataLog finds the snapshots and segments that the newest snapshot has replaced. After a
// fault or an installed snapshot, only the next snapshot that the node writes removes them.
//
// Limit of CL-Metadata: Only processes that have written a snapshot after the faults, and
// installed none, are checked for older snapshots and segments.
func (s *survey) surveyMetadataLog(d *disk.Disk, dir string) {
	start, snapshots := kafka.Offset(0), offsetsOf(d.Names(dir), ".checkpoint")
	if process := s.Incarnations(); len(snapshots) > 0 && s.checker.trimmed[s.Node] == process &&
		s.checker.installed[s.Node] != process {
		start = snapshots[len(snapshots)-1]
		for _, old := range snapshots[:len(snapshots)-1] {
			s.add(ruleMetadata, "the metadata snapshot at offset %d next to that at %d", old, start)
		}
	}
	s.surveyLog(d, dir, start)
}

func (s *survey) surveyTokens() {
	for token := range s.image.Tokens() {
		if s.hasExpired(token.ExpirationTimestamp) {
			s.add(ruleMetadata, "the expired delegation token %s", token.TokenID)
		}
	}
}
