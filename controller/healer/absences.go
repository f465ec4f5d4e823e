package healer

import (
	"slices"
	"time"

	"odradek/controller/ledger"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/protocol/dirstate"
	"odradek/core/protocol/healing/healingconfig"
)

// A broker or directory is absent while it is unavailable, and lost once it has been absent for the
// delay. The ledger has a checkpoint of each absence, so repeated elections cannot postpone a
// repair forever. The decision that unfences a broker or restores a directory deletes its
// checkpoint; see Amend.

// timeAbsences continues the absences of the previous step, and adds new ones.
func (h *Healer) timeAbsences(before *state) {
	// A controller that was itself suspended could not have seen a broker return.
	elapsed := min(h.Now.Since(before.Now), 2*idleStep)
	if len(h.massFailure) > 0 {
		elapsed = 0
	}
	h.lost = map[ledger.Place]bool{}
	known := map[ledger.Place]bool{}
	for _, a := range before.absences {
		if !h.continues(a.Place, before) {
			continue
		}
		a.Elapsed += elapsed
		h.absences = append(h.absences, a)
		known[a.Place] = true
		if a.Elapsed >= h.delay {
			h.lost[a.Place] = true
		}
	}
	for _, place := range h.candidates() {
		if !known[place] && h.isUnavailable(place) {
			h.absences = append(h.absences, ledger.Absence{Place: place})
			known[place] = true
		}
	}
}

// candidates lists the registered brokers, and the unavailable places that had replicas in the last
// survey.
func (h *Healer) candidates() (places []ledger.Place) {
	for _, b := range h.brokers {
		places = append(places, ledger.Place{Broker: b.ID})
	}
	if h.plan != nil {
		places = append(places, h.plan.unavailable...)
	}
	return places
}

// continues reports whether a place has stayed absent since the previous step.
func (h *Healer) continues(place ledger.Place, before *state) bool {
	if at, returned := h.returnedAt[place]; returned && at >= before.Now {
		return false
	}
	if isDir(place) {
		// A new controller does not know yet which directories are stalled.
		hasReplicas := h.plan == nil || slices.Contains(h.plan.unavailable, place)
		return hasReplicas && (h.isStarting() || h.isUnavailable(place))
	}
	exists := h.byID[place.Broker] != nil || h.Image.ReplicaCount(place.Broker) > 0
	return exists && h.isUnavailable(place)
}

// restoredDirs returns the directories that a registration brings online.
func restoredDirs(before *image.Image, r *record.RegisterBrokerRecord) (places []ledger.Place) {
	old := before.Broker(r.BrokerID)
	for _, dir := range r.LogDirs {
		if old == nil || !old.HasOnlineDir(dir) {
			places = append(places, ledger.Place{Broker: r.BrokerID, Dir: dir})
		}
	}
	return places
}

// storeAbsences returns the records that bring the checkpoints up to date. There are none in a
// mixed cluster, whose other controllers would not delete them.
func (h *Healer) storeAbsences() (records []record.Record) {
	current := h.absences
	if h.Mode == healingconfig.Off || len(h.unsupported) > 0 {
		current = nil
	}
	stored := ledger.Absences(h.Image)
	for _, checkpoint := range stored {
		if absenceOf(current, checkpoint.Place).Elapsed < checkpoint.Elapsed {
			records = append(records, ledger.DeleteAbsence(checkpoint.Place))
		}
	}
	for _, a := range current {
		checkpoint := absenceOf(stored, a.Place).Elapsed
		due := min(checkpoint+h.checkpointInterval(), h.delay)
		if checkpoint < h.delay && a.Elapsed >= due {
			records = append(records, a.Put())
		}
	}
	return records
}

// absenceOf returns the absence of a place, or zero.
func absenceOf(all []ledger.Absence, place ledger.Place) ledger.Absence {
	for _, a := range all {
		if a.Place == place {
			return a
		}
	}
	return ledger.Absence{}
}

func isDir(place ledger.Place) bool { return place.Dir != record.UUID{} }

func (s *state) isUnavailable(place ledger.Place) bool {
	b := s.byID[place.Broker]
	if !isDir(place) {
		return b == nil || !b.isUp()
	}
	return b != nil && (!b.HasOnlineDir(place.Dir) || b.stateOf(place.Dir)&dirstate.Stalled != 0)
}

// placesOf returns the broker and the directory of a replica.
func placesOf(p *image.Partition, id kafka.BrokerID) (broker, dir ledger.Place) {
	return ledger.Place{Broker: id}, ledger.Place{Broker: id, Dir: p.Directory(id)}
}

// isAbsent reports whether a replica's broker or directory is unavailable. NoBroker is absent.
func (s *state) isAbsent(p *image.Partition, id kafka.BrokerID) bool {
	broker, dir := placesOf(p, id)
	return s.isUnavailable(broker) || s.isUnavailable(dir)
}

// isLost reports whether a replica's broker or directory has been absent for the delay.
func (s *state) isLost(p *image.Partition, id kafka.BrokerID) bool {
	broker, dir := placesOf(p, id)
	return s.lost[broker] || s.lost[dir]
}

// timeAbsent returns how long a replica has been absent.
func (s *state) timeAbsent(p *image.Partition, id kafka.BrokerID) time.Duration {
	broker, dir := placesOf(p, id)
	return max(absenceOf(s.absences, broker).Elapsed, absenceOf(s.absences, dir).Elapsed)
}

// hasAbsent reports whether any of the given replicas is absent.
func (s *state) hasAbsent(p *image.Partition, ids []kafka.BrokerID) bool {
	return slices.ContainsFunc(ids, func(id kafka.BrokerID) bool { return s.isAbsent(p, id) })
}

// lostOf returns those of the given replicas that are lost.
func (s *state) lostOf(p *image.Partition, ids []kafka.BrokerID) (lost []kafka.BrokerID) {
	for _, id := range ids {
		if s.isLost(p, id) {
			lost = append(lost, id)
		}
	}
	return lost
}

// hasLeader reports whether there is a leader to replicate from.
func (s *state) hasLeader(p *image.Partition) bool { return !s.isAbsent(p, p.Leader) }

// canBeLed reports whether any ISR member is available to lead.
func (s *state) canBeLed(p *image.Partition) bool {
	return slices.ContainsFunc(p.ISR, func(id kafka.BrokerID) bool { return !s.isAbsent(p, id) })
}
