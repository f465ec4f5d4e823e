package storage

import (
	"fmt"
	"slices"
	"strings"

	"odradek/sim/campaign/internal/clients"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
)

// A .txnindex lists aborted transactions and can be rebuilt from the log, so losing it must not
// change what read_committed consumers receive. After healing, some indexes are removed or
// corrupted while the broker is down.

// CorruptTransactionIndexes corrupts transaction indexes, and then checks all logs again.
func (w *Takeover) CorruptTransactionIndexes(scan *clients.Scanner) {
	r := w.run
	if w.taken == nil {
		return
	}
	draw := chance.New(r.Shape.Takeover, "transaction indexes")
	n := r.Cluster.Brokers[0]
	if draw.OneIn(2) {
		n.Stop()
		n.AwaitDown()
	} else {
		n.Kill()
	}
	for _, l := range w.taken.logs {
		dir := fmt.Sprint(l.topic, "-", l.id.Partition)
		for _, name := range n.Disk().Names(dir) {
			if strings.HasSuffix(name, ".txnindex") && !draw.OneIn(4) {
				corruptIndex(n, &draw, dir+"/"+name)
			}
		}
	}
	scan.Scan()
}

// corruptIndex removes or truncates a .txnindex, or writes an invalid entry.
func corruptIndex(n *harness.Node, draw *chance.Stream, name string) {
	bytes, _ := n.Disk().Contents(name)
	n.Run.Sometimes(harness.IndexCorrupted, true)
	const entry = 34 // the size of a .txnindex entry in bytes
	switch draw.Below(4) {
	case 0:
		n.Disk().RemoveAll(name)
		return
	case 1:
		n.Disk().Put(name, bytes[:draw.Below(uint64(len(bytes)))])
		return
	case 2:
		clear(bytes)
	default:
		at := int(draw.Below(uint64(len(bytes)/entry))) * entry
		copy(bytes[at:], slices.Repeat([]byte{0xff}, entry))
	}
	n.Disk().Put(name, bytes)
}
