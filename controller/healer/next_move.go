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

// nextMove returns the first of an intent's remaining moves, of which there must be one. Lost
// replicas go first, then additions. The partition stays in as many racks as possible on the way.
func (h *Healer) nextMove(in *intent, p *image.Partition) ledger.Move {
	m := ledger.Move{Partition: in.partition, From: in.from}
	lost := h.lostOf(p, in.from)
	best := -1
	for _, source := range order.Without(in.from, in.to...) {
		for _, target := range order.Without(in.to, in.from...) {
			score := 2 * h.countRacks(order.Without(replaced(in.from, source, target), lost...))
			if h.rackOf(source) == h.rackOf(target) {
				score++
			}
			if slices.Contains(lost, source) {
				score += 2 * len(in.from)
			}
			if score > best {
				best = score
				m.Source, m.Target = source, target
			}
		}
	}
	if len(in.to) > len(in.from) && (best < 0 || !slices.Contains(lost, m.Source)) {
		m.Source = kafka.NoBroker
		m.Target = order.Without(in.to, in.from...)[0]
	} else if best < 0 {
		m.Target = in.to[slices.IndexFunc(in.dirs, record.UUID.IsAssigned)]
		m.Source = m.Target
	}
	m.Dir = in.dirs[slices.Index(in.to, m.Target)]
	m.Reason = h.reasonOf(&m, p, in.reason)
	m.Detail = h.detailOf(&m, p)
	return m
}

// reasonOf returns the reason for one move. planned is the most important one of its partition.
func (h *Healer) reasonOf(m *ledger.Move, p *image.Partition,
	planned placement.Reason) placement.Reason {
	live := order.Without(m.From, h.lostOf(p, m.From)...)
	source := h.reportOf(m.Source).dir(p.Directory(m.Source))
	switch {
	case m.IsLocal():
		return placement.ForDisk
	case m.IsAddition(), h.isLost(p, m.Source):
		return placement.ForReplication
	case planned == placement.ForReturn, planned == placement.ForSpread, planned == placement.ForBytes:
		return planned
	case h.plan.scope == placement.Relieve:
		return placement.ForDisk
	case h.countRacks(replaced(live, m.Source, m.Target)) > h.countRacks(live):
		return placement.ForRacks
	case h.plan.scope == placement.Repair, source.Exceeds(h.lowPercent, 0):
		return placement.ForDisk
	}
	return placement.ForSpread
}

func (s *state) detailOf(m *ledger.Move, p *image.Partition) string {
	report := s.reportOf(m.Source)
	dir := report.dir(p.Directory(m.Source))
	switch m.Reason {
	case placement.ForReplication:
		if m.IsAddition() {
			return "the default replication factor follows the number of brokers"
		}
		if s.lost[ledger.Place{Broker: m.Source}] {
			return fmt.Sprintf("broker %d is lost", m.Source)
		}
		return fmt.Sprintf("directory %.200s of broker %d is lost; see `odradek log-dirs`", dir.Path,
			m.Source)
	case placement.ForRacks:
		return fmt.Sprintf("rack %.200s has several replicas", s.rackOf(m.Source))
	case placement.ForDisk:
		detail := fmt.Sprintf("directory %.200s of broker %d is %d%% full", dir.Path, m.Source,
			100*dir.UsedBytes/max(dir.TotalBytes, 1))
		if m.IsLocal() {
			detail += fmt.Sprintf(", and %.200s has space", report.dir(m.Dir).Path)
		}
		return detail
	case placement.ForReturn:
		return fmt.Sprintf("broker %d gets back the replica that it lost", m.Target)
	case placement.ForBytes:
		return fmt.Sprintf("evens out the bytes of brokers %d and %d", m.Source, m.Target)
	}
	return fmt.Sprintf("evens out the replicas of brokers %d and %d", m.Source, m.Target)
}

// replaced returns a copy of replicas that has target in place of source, or at the end if source
// is NoBroker.
func replaced(replicas []kafka.BrokerID, source, target kafka.BrokerID) []kafka.BrokerID {
	next := slices.Clone(replicas)
	if source == kafka.NoBroker {
		return append(next, target)
	}
	if at := slices.Index(next, source); at >= 0 {
		next[at] = target
	}
	return next
}
