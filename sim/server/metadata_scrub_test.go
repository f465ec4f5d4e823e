package server_test

import (
	"bytes"
	"testing"
	"time"

	"odradek/core/batch"
	"odradek/core/metadata/config"
	"odradek/sim/server"
)

// A corrupt batch that the scrub has seen must leave the disk, even if a snapshot already covers
// it. A startup without a State reads every batch.
func TestTheScrubRemovesCorruptMetadataSegments(t *testing.T) {
	for _, snapshotBytes := range []string{"1", "1000000"} {
		m := newMembers(t)
		m.addNodes(server.Config{Settings: config.Sources{
			Flags: []config.Entry{{Name: config.ScrubIntervalMs, Value: "1000"},
				{Name: config.MetadataSnapshotBytes, Value: snapshotBytes}}}}, 1)
		n := m.node[1]
		m.world.RunFor(time.Second)
		m.createTopic("before", 1)
		n.Disk().Corrupt(metadataSegment, batch.HeaderSize, 1)
		corrupt, _ := n.Disk().Contents(metadataSegment)
		m.world.RunFor(4 * time.Second)
		m.createTopic("after", 1)
		m.shutDown(1)
		if now, _ := n.Disk().Contents(metadataSegment); bytes.HasPrefix(now, corrupt) {
			t.Errorf("a snapshot every %s bytes: the corrupt segment remains", snapshotBytes)
		}
		n.Disk().RemoveAll("odradek.log-states")
		m.start(1)
		m.world.RunFor(3 * time.Second)
		if !n.Serves() {
			t.Fatalf("a snapshot every %s bytes: %v", snapshotBytes, n.LastWord())
		}
		m.hasTopic("before", 1)
		m.hasTopic("after", 1)
	}
}
