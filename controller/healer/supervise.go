package healer

import (
	"fmt"
	"slices"

	"odradek/controller/ledger"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/order"
	"odradek/core/placement"
)

// backoff keeps a partition away from the target of a failed move for a while.
type backoff struct {
	arrival
	until kafka.Instant
}

// superviseMoves returns the records that remove ended moves from the ledger, and cancel those that
// have become pointless or hopeless, or exceed the limit.
func (h *Healer) superviseMoves() (records []record.Record) {
	var kept []*move
	for _, m := range h.moves {
		if !m.IsRunning(h.Image) {
			records = append(records, ledger.DeleteMove(m.Partition))
			continue
		}
		p := h.Image.Partition(m.Partition)
		h.measure(m, p)
		if !h.mayCancel(m, p) {
			kept = append(kept, m)
		} else if cause := h.whyUnwanted(m, p); cause != "" {
			records = append(records, h.cancel(m, cause)...)
		} else if cause := h.whyFailed(m, p); cause != "" {
			records = append(records, h.cancel(m, cause)...)
			h.plan.postpone(m.Partition.Topic)
			h.failing = append(order.Without(h.failing, m.Partition.Topic), m.Partition.Topic)
			h.backoffs = append(h.backoffs,
				backoff{arrival{m.Partition, m.Target}, h.Now.Plus(2 * h.stallTime())})
		} else {
			kept = append(kept, m)
		}
	}
	return append(records, h.cancelSurplus(kept)...)
}

// mayCancel reports whether the new replica is dispensable. Without a leader, it may have the only
// surviving records.
func (h *Healer) mayCancel(m *move, p *image.Partition) bool {
	return h.canCopy(m, p) && (m.IsLocal() || !slices.Contains(p.ISR, m.Target))
}

// whyUnwanted returns why a move should not complete, or "".
func (h *Healer) whyUnwanted(m *move, p *image.Partition) string {
	hasReturned := slices.Contains(p.ISR, m.Source) && !h.isAbsent(p, m.Source)
	target := h.byID[m.Target]
	switch {
	case m.Reason == placement.ForReplication && hasReturned:
		return fmt.Sprintf("broker %d has returned", m.Source)
	case !h.permits(m.Partition, m.Reason):
		return "an operator has pinned the partition or excluded its topic"
	case !m.IsLocal() && h.excludes(m.Target):
		return fmt.Sprintf("broker %d is excluded", m.Target)
	case target != nil && slices.Contains(target.CordonedLogDirs, m.Dir):
		return fmt.Sprintf("the directory on broker %d is cordoned", m.Target)
	case h.isLost(p, m.Target):
		return fmt.Sprintf("the new replica on broker %d is lost", m.Target)
	case m.Reason != placement.ForReplication && h.delaysReplacement(m):
		return displaced
	}
	return ""
}

// whyFailed returns why a move cannot complete, or "".
func (h *Healer) whyFailed(m *move, p *image.Partition) string {
	if !h.mayMove() || h.isAbsent(p, m.Target) {
		return ""
	}
	dir := p.Directory(m.Target)
	if m.IsLocal() {
		dir = m.Dir
	}
	target := h.byID[m.Target]
	switch {
	case target.isFull(dir):
		return fmt.Sprintf("the directory on broker %d is full", m.Target)
	case !target.HasOnlineDir(dir):
		return fmt.Sprintf("the directory on broker %d has failed", m.Target)
	case target.isFresh && h.Now.Since(m.grewAt) >= h.stallTime():
		return "it made no progress"
	}
	return ""
}

const displaced = "a lost replica is more urgent"

// delaysReplacement reports whether the move's own partition waits for a replacement.
func (h *Healer) delaysReplacement(m *move) bool {
	p := h.Image.Partition(m.Partition)
	if !h.mayMove() || len(h.lostOf(p, targetOf(p))) == 0 || h.isLost(p, m.Source) {
		return false
	}
	return slices.ContainsFunc(h.plan.replacements,
		func(in *intent) bool { return in.partition == m.Partition })
}

func (h *Healer) cancel(m *move, cause string) (records []record.Record) {
	m.cause = cause
	if change := h.reassign(m.Partition, m.From); change != nil {
		records = append(records, change)
	}
	return append(records, ledger.DeleteMove(m.Partition))
}
