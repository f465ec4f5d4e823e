package storage

import (
	"strings"

	"odradek/core/env"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
)

// A journal can be partly lost: one file, all files of a shard, or the base file. Some files are
// obsolete, so the broker may either start with all acknowledged records or fail with an error
// about the missing file.

// removeJournalPart removes part of a crashed broker's journals, in half of the runs with journal
// loss. It returns false in the other half, where the caller removes all journals, and if there are
// no journals.
func removeJournalPart(n *harness.Node) bool {
	draw := chance.New(n.Run.Shape.Seed, "part of the journals")
	names := n.Disk().Names("journal")
	if len(names) == 0 || draw.OneIn(2) {
		return false
	}
	lost := names[draw.Below(uint64(len(names)))]
	switch draw.Below(4) {
	case 0:
		lost = "base"
	case 1:
		lost, _, _ = strings.Cut(lost, "-")
		lost += "-"
	case 2:
		lost = fullest(n, names)
	}
	for _, name := range names {
		if name == lost || strings.HasSuffix(lost, "-") && strings.HasPrefix(name, lost) {
			n.Disk().RemoveAll("journal/" + name)
		}
	}
	n.JournalIncomplete = true
	return true
}

// fullest returns the journal file with the most data.
func fullest(n *harness.Node, names []string) (fullest string) {
	most := -1
	for _, name := range names {
		bytes, _ := n.Disk().Contents("journal/" + name)
		written := 0
		for at := 0; at < len(bytes); at += env.BlockSize {
			if bytes[at] != 0 { // a frame may start at each block boundary
				written++
			}
		}
		if written > most {
			fullest, most = name, written
		}
	}
	return fullest
}

// LoseJournal waits for a node to exit and removes some or all of its journal files. It reports
// false if there were none, as after a clean shutdown.
func LoseJournal(n *harness.Node) bool {
	n.AwaitDown()
	if removeJournalPart(n) {
		return true
	}
	n.JournalRemoved = n.Disk().RemoveAll("journal")
	return n.JournalRemoved
}

// CheckJournalLoss fails the run if a node that crashed has started without its journal.
func CheckJournalLoss(n *harness.Node) {
	if n.JournalRemoved && n.Run.Shape.Shutdown != shape.CleanShutdown && !n.FailsToStart() {
		n.Fail("the node started without its required journals")
	}
}
