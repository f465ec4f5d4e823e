package healer

import (
	"slices"

	"odradek/controller"
	"odradek/controller/ledger"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/protocol/dirstate"
	"odradek/core/protocol/healing"
	"odradek/core/protocol/healing/healingconfig"
)

// state is what one step knows of the cluster. It does not change after that step, so a worker
// thread may read it, except for the sessions of the View.
type state struct {
	controller.View
	Settings
	// brokers has the registered brokers, in the order of their IDs.
	brokers []*broker
	byID    map[kafka.BrokerID]*broker
	voters  []Voter
	// unsupported lists the nodes without healing.Feature.
	unsupported []kafka.BrokerID
	// massFailure lists the brokers that are down, if they are too many.
	massFailure []kafka.BrokerID
	absences    []ledger.Absence
	// lost has the places of the absences that have reached the delay.
	lost map[ledger.Place]bool
}

// broker is a registered broker.
type broker struct {
	*image.Broker
	impaired dirstate.Report
	// report is empty if the broker has sent none.
	report *report
	// isFresh is set if the report is recent and from the current registration. isOverdue is set if it
	// is not, although the broker has been active for long enough.
	isFresh, isOverdue bool
}

func (h *Healer) readState(v controller.View, voters []Voter) *state {
	v.Sizes = nil // it refers to the previous state
	s := &state{View: v, Settings: SettingsOf(v), voters: voters, byID: map[kafka.BrokerID]*broker{}}
	for registration := range v.Image.Brokers() {
		id := registration.ID
		b := &broker{Broker: registration, impaired: v.Sessions.Impaired(id), report: &report{}}
		if r := h.reports[id]; r != nil {
			b.report = r
			b.isFresh = r.epoch == b.Epoch && v.Now.Since(r.at) <= s.reportAgeMax()
		}
		activeFor := v.Now.Since(max(h.began, h.returnedAt[ledger.Place{Broker: id}]))
		b.isOverdue = b.Active() && !b.isFresh && activeFor >= s.reportAgeMax()
		s.brokers = append(s.brokers, b)
		s.byID[id] = b
		if id != v.NodeID && LacksFeature(v.Image, id) { // its own registration may be outdated
			s.unsupported = append(s.unsupported, id)
		}
	}
	for _, voter := range voters {
		if s.byID[voter.ID] == nil && LacksFeature(v.Image, voter.ID) {
			s.unsupported = append(s.unsupported, voter.ID)
		}
	}
	s.massFailure = s.findMassFailure()
	return s
}

// LacksFeature reports whether a node is registered by Apache Kafka or a release without a healer.
func LacksFeature(img *image.Image, id kafka.BrokerID) bool {
	lacks := func(features []record.Feature) bool {
		return !slices.ContainsFunc(features,
			func(f record.Feature) bool { return f.Name == healing.Feature })
	}
	b, c := img.Broker(id), img.Controller(id)
	switch {
	case controller.RunsKafka(img, id):
		return true
	case b == nil:
		return c != nil && lacks(c.Features)
	case c != nil && !b.Active(): // the node may have changed its roles
		return lacks(b.Features) && lacks(c.Features)
	}
	return lacks(b.Features)
}

// findMassFailure ignores a dead broker without replicas, or losses that were repaired long ago
// would add up.
func (s *state) findMassFailure() (down []kafka.BrokerID) {
	up := 0
	for _, b := range s.brokers {
		switch {
		case b.isUp():
			up++
		case s.Image.ReplicaCount(b.ID) > 0:
			down = append(down, b.ID)
		}
	}
	if len(down) < 2 || 100*len(down) <= s.failedPercent*(up+len(down)) {
		return nil
	}
	return down
}

// effectiveMode returns the mode, limited to what all nodes support.
func (s *state) effectiveMode() string {
	if s.Mode != healingconfig.Off && len(s.unsupported) > 0 {
		return healingconfig.Plan
	}
	return s.Mode
}

// executes reports whether the mode starts moves.
func (s *state) executes() bool { return s.Repairs() && len(s.unsupported) == 0 }

func (s *state) hasAllReports() bool {
	return !slices.ContainsFunc(s.brokers, func(b *broker) bool { return b.Active() && !b.isFresh })
}

// receives reports whether a broker may gain replicas, given the space.
func (s *state) receives(id kafka.BrokerID) bool {
	b := s.byID[id]
	if b == nil || !b.Active() || s.excludes(id) {
		return false
	}
	if b.impaired.Of(dirstate.AllDirs)|b.impaired.Of(dirstate.Node) != 0 {
		return false
	}
	return len(b.LogDirs) == 0 || slices.ContainsFunc(b.LogDirs, b.receivesIn)
}

// isUp reports whether the broker is active, and has a directory that is not stalled.
func (b *broker) isUp() bool {
	return b.Active() && b.impaired.Of(dirstate.AllDirs)&dirstate.Stalled == 0
}

// receivesIn reports whether a directory is online, healthy and not cordoned.
func (b *broker) receivesIn(dir record.UUID) bool {
	return b.HasOnlineDir(dir) && b.stateOf(dir) == 0 && !slices.Contains(b.CordonedLogDirs, dir)
}

// isFull reports whether a directory is full. An unassigned one is if all are.
func (b *broker) isFull(dir record.UUID) bool {
	return (b.stateOf(dir)|b.impaired.Of(dirstate.AllDirs))&dirstate.Full != 0
}

func (b *broker) stateOf(dir record.UUID) dirstate.State { return b.impaired.Of(string(dir[:])) }

// rackOf returns a broker's rack, or "".
func (s *state) rackOf(id kafka.BrokerID) string {
	if b := s.byID[id]; b != nil {
		return rackOf(b.Broker)
	}
	return ""
}

func rackOf(b *image.Broker) string {
	if b.Rack == nil {
		return ""
	}
	return *b.Rack
}

// countRacks returns the number of racks of some brokers. One without a rack counts as its own.
func (s *state) countRacks(ids []kafka.BrokerID) (count int) {
	for i, id := range ids {
		rack := s.rackOf(id)
		shares := func(other kafka.BrokerID) bool { return s.rackOf(other) == rack }
		if rack == "" || !slices.ContainsFunc(ids[:i], shares) {
			count++
		}
	}
	return count
}
