package healer

import (
	"slices"
	"time"

	"odradek/controller/ledger"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/placement"
	"odradek/core/protocol/dirstate"
	"odradek/core/protocol/healing/healingconfig"
)

// The mode repair owes a broker each replica that it has replaced. It returns the replica once the
// broker, with its directory, has been available for the delay, so a flapping broker gets nothing.
// The mode balance fills every broker, and keeps no debts.
//
// Any reassignment by a client ends the debt of its partition. A broker loses all its claims when
// it is unregistered, or when a client's plan gives it its share in another way.

// debtsPerStep limits the debts that a step deletes.
const debtsPerStep = 1000

// recordDebt returns the record, if any, that updates a partition's debt for a move that starts.
func (s *state) recordDebt(m *move) []record.Record {
	d, exists := ledger.DebtOf(s.Image, m.Partition)
	if m.Reason != placement.ForReplication {
		// A broker has no claim to a replica that must leave it for the sake of a rack or a disk.
		if m.Reason != placement.ForReturn && endClaim(&d, m.Source) {
			return []record.Record{d.Put()}
		}
		return nil
	}
	source := s.byID[m.Source]
	if source == nil || s.Mode != healingconfig.Repair {
		return nil
	}
	if !exists || s.isSettled(&d) {
		d = ledger.Debt{Partition: m.Partition, Claims: slices.Clone(m.From)}
		for _, id := range m.From {
			if s.byID[id] == nil {
				endClaim(&d, id)
			}
		}
	}
	if !slices.Contains(d.Claims, m.Source) {
		d.Claims = append(d.Claims, m.Source)
	}
	delete(d.Dirs, m.Source)
	if _, dir := placesOf(s.Image.Partition(m.Partition), m.Source); s.isUnavailable(dir) {
		if d.Dirs == nil {
			d.Dirs = map[kafka.BrokerID]int{}
		}
		d.Dirs[m.Source] = s.availableDirs(source) + 1
	}
	return []record.Record{d.Put()}
}

// endClaim removes a broker's claim, and reports whether it had one.
func endClaim(d *ledger.Debt, id kafka.BrokerID) bool {
	at := slices.Index(d.Claims, id)
	if at >= 0 {
		d.Claims[at] = kafka.NoBroker
	}
	return at >= 0
}

func (s *state) availableDirs(b *broker) (count int) {
	for _, dir := range b.LogDirs {
		if !s.isUnavailable(ledger.Place{Broker: b.ID, Dir: dir}) {
			count++
		}
	}
	return count
}

// isSettled reports whether a debt is obsolete. A reassignment in flight may yet be cancelled.
func (s *state) isSettled(d *ledger.Debt) bool {
	p := s.Image.Partition(d.Partition)
	if p == nil || s.effectiveMode() == healingconfig.Balance {
		return true
	}
	return !isReassigning(p) && len(d.Claims.Owed(p.Replicas)) == 0
}

// deleteSettledDebts returns the records that delete the obsolete debts that the plan has found.
func (h *Healer) deleteSettledDebts() (records []record.Record) {
	if h.plan == nil {
		return nil
	}
	count := min(len(h.plan.settled), debtsPerStep)
	for _, id := range h.plan.settled[:count] {
		if d, exists := ledger.DebtOf(h.Image, id); exists && h.isSettled(&d) {
			records = append(records, ledger.DeleteDebt(id))
		}
	}
	h.plan.settled = h.plan.settled[count:]
	return records
}

// noteStalls records which brokers have a stalled directory. That ends without a registration.
func (h *Healer) noteStalls() {
	for _, b := range h.brokers {
		if slices.ContainsFunc(b.impaired,
			func(e dirstate.Entry) bool { return e.State&dirstate.Stalled != 0 }) {
			h.stalledAt[b.ID] = h.Now
		}
	}
}

// timeToTrust returns how long an active broker must stay available before replicas return to it.
func (h *Healer) timeToTrust(id kafka.BrokerID) time.Duration {
	since := max(h.began, h.returnedAt[ledger.Place{Broker: id}], h.stalledAt[id])
	return max(h.delay-h.Now.Since(since), 0)
}

// readDebts returns the debts that a plan must consider, and leaves the others to be deleted.
func (j *Job) readDebts() map[kafka.TopicPartition]ledger.Debt {
	debts := map[kafka.TopicPartition]ledger.Debt{}
	for _, d := range ledger.Debts(j.Image) {
		if j.isSettled(&d) {
			j.plan.settled = append(j.plan.settled, d.Partition)
		} else if j.effectiveMode() == healingconfig.Repair {
			debts[d.Partition] = d
		}
	}
	return debts
}

// addClaims adds a partition's debt to its entry.
func (s *survey) addClaims(entry *placement.Partition, d ledger.Debt) {
	entry.Claims = d.Claims
	if entry.Freedom != placement.Movable {
		return
	}
	for _, id := range d.Claims.Owed(entry.Replicas) {
		switch {
		case !s.receives(id), s.availableDirs(s.byID[id]) < d.Dirs[id]:
		case s.untrusted[id] > 0:
			s.plan.returnsIn = max(s.plan.returnsIn, s.untrusted[id])
		default:
			entry.Returned = append(entry.Returned, id)
		}
	}
}

// debtEdits collects what one decision means for the debts.
type debtEdits struct {
	// reassigned has the partitions whose debts end, and released the brokers whose claims end.
	reassigned map[kafka.TopicPartition]bool
	released   []kafka.BrokerID
}

func (e *debtEdits) endDebt(id kafka.TopicPartition) {
	if e.reassigned == nil {
		e.reassigned = map[kafka.TopicPartition]bool{}
	}
	e.reassigned[id] = true
}

func (e *debtEdits) endClaims(id kafka.BrokerID) {
	if !slices.Contains(e.released, id) {
		e.released = append(e.released, id)
	}
}

func (e *debtEdits) records(img *image.Image) (records []record.Record) {
	if len(e.reassigned)+len(e.released) == 0 {
		return nil
	}
	for _, d := range ledger.Debts(img) {
		p := img.Partition(d.Partition)
		if p == nil || e.reassigned[d.Partition] {
			records = append(records, ledger.DeleteDebt(d.Partition))
			continue
		}
		changed := false
		for _, id := range e.released {
			if !slices.Contains(targetOf(p), id) && endClaim(&d, id) {
				changed = true
			}
		}
		if changed {
			records = append(records, d.Put())
		}
	}
	return records
}
