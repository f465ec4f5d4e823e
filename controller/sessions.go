package controller

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/internal/base/dirstate"
)

// Sessions are what the active controller knows of brokers beside the metadata: when it has heard
// of each, and how far each has the metadata. The next controller begins with new ones.
type Sessions struct {
	timeout time.Duration
	// slowTimeout replaces timeout for brokers with a long heartbeat interval.
	slowTimeout time.Duration
	brokers     []session
	// These change only within a decision, so another decision may read them on a worker thread.
	reports    map[kafka.BrokerID]dirstate.Report
	recoveries map[kafka.TopicPartition]*recovery
	replaced   map[kafka.BrokerID]replacedIncarnations
}

type session struct {
	id    kafka.BrokerID
	epoch kafka.BrokerEpoch
	heard kafka.Instant
	// slow is set for Apache Kafka and for a broker with SlowHeartbeatFeature.
	slow bool
	// silent is set while a broker that this controller found unfenced has not contacted it.
	silent bool
	// asking counts the heartbeats that wait for an answer: who waits can't send the next one.
	asking int
	// metadata is up to where the broker has applied the metadata.
	metadata kafka.Offset
	// leaves is where the metadata ended when the broker wanted to stop, NoOffset if it does not:
	// it may go when all others have come there, and know who leads instead of it.
	leaves kafka.Offset
}

// NewSessions gives every broker that is not fenced half a session from now on: who died while
// there was no controller would lead for ever otherwise (KAFKA-18138). Those who live speak to a
// new controller at once, and the one who is silent may be the last controller, for which the
// others have waited already. A broker with slow heartbeats gets a whole session.
func NewSessions(now kafka.Instant, timeout time.Duration, img *image.Image) *Sessions {
	s := &Sessions{timeout: timeout, slowTimeout: timeout,
		reports:    map[kafka.BrokerID]dirstate.Report{},
		replaced:   map[kafka.BrokerID]replacedIncarnations{},
		recoveries: map[kafka.TopicPartition]*recovery{}}
	for b := range img.Brokers() {
		if !b.Fenced {
			inherited := s.of(b)
			inherited.heard, inherited.silent = now.Plus(-timeout/2), true
			if inherited.slow {
				inherited.heard = now
			}
		}
	}
	return s
}

// SetSlowTimeout sets the session timeout of Apache Kafka brokers, and of brokers with
// SlowHeartbeatFeature.
func (s *Sessions) SetSlowTimeout(timeout time.Duration) { s.slowTimeout = timeout }

// expiry returns when a session ends unless a heartbeat arrives.
func (s *Sessions) expiry(b *session) kafka.Instant {
	if b.slow {
		return b.heard.Plus(s.slowTimeout)
	}
	return b.heard.Plus(s.timeout)
}

// of finds a broker's session, and begins one for another epoch of it.
func (s *Sessions) of(broker *image.Broker) *session {
	id, epoch := broker.ID, broker.Epoch
	at := slices.IndexFunc(s.brokers, func(b session) bool { return b.id == id })
	if at < 0 {
		at = len(s.brokers)
		s.brokers = append(s.brokers, session{id: id, epoch: -1})
	}
	if b := &s.brokers[at]; b.epoch != epoch {
		*b = session{id: id, epoch: epoch, metadata: kafka.NoOffset, leaves: kafka.NoOffset}
		b.slow = registeredByKafka(broker.Features) ||
			rangeOf(broker.Features, SlowHeartbeatFeature).Max > 0
	}
	return &s.brokers[at]
}

// Hears takes in that a heartbeat of a broker has come, and Answers that it is answered: the
// controller may have much to decide before.
func (s *Sessions) Hears(now kafka.Instant, q *kmsg.BrokerHeartbeatRequest) {
	if b := s.known(q); b != nil {
		b.heard, b.silent = now, false
		b.asking++
	}
}

// Answers ends what Hears began.
func (s *Sessions) Answers(now kafka.Instant, q *kmsg.BrokerHeartbeatRequest) {
	if b := s.known(q); b != nil && b.asking > 0 {
		b.heard = now
		b.asking--
	}
}

// known is the session that a heartbeat belongs to; nil if there is none.
func (s *Sessions) known(q *kmsg.BrokerHeartbeatRequest) *session {
	for i := range s.brokers {
		if b := &s.brokers[i]; b.id == kafka.BrokerID(q.BrokerID) &&
			b.epoch == kafka.BrokerEpoch(q.BrokerEpoch) {
			return b
		}
	}
	return nil
}

// Excuse gives all brokers more time, as the controller itself was busy for so long: it may not
// have heard what they said meanwhile.
func (s *Sessions) Excuse(busy time.Duration) {
	for i := range s.brokers {
		s.brokers[i].heard = s.brokers[i].heard.Plus(busy)
	}
}

// Live reports whether a broker has been heard of.
func (s *Sessions) Live(now kafka.Instant, id kafka.BrokerID) bool {
	return slices.ContainsFunc(s.brokers, func(b session) bool {
		return b.id == id && now < s.expiry(&b)
	})
}

// defersRegistration reports whether a restarted broker must retry, because this controller is new
// and another unfenced broker has neither contacted it nor been fenced yet. Registering removes a
// broker from its ISRs. After an outage of the whole cluster, the brokers that return would
// otherwise leave a dead one as the last ISR member, and its partitions without a leader.
func (s *Sessions) defersRegistration(now kafka.Instant, img *image.Image,
	q *kmsg.BrokerRegistrationRequest) bool {
	before := img.Broker(kafka.BrokerID(q.BrokerID))
	if before == nil || before.Fenced || !hasAnyDir(before, directoryIDs(q.LogDirs)) {
		return false
	}
	own := s.of(before)
	own.silent = false
	defers := slices.ContainsFunc(s.brokers, func(other session) bool {
		b := img.Broker(other.id)
		return other.silent && b != nil && b.Epoch == other.epoch && !b.Fenced
	})
	if defers {
		own.heard = now // the silent broker must expire first
	}
	return defers
}

// Expired is a broker that is not fenced and was not heard of for too long. It is one at a time:
// what becomes of its partitions decides what can become of those of the next (KAFKA-13173).
func (s *Sessions) Expired(now kafka.Instant, img *image.Image) (id kafka.BrokerID, ok bool) {
	for b := range img.Brokers() {
		if at := s.of(b); !b.Fenced && at.asking == 0 && now >= s.expiry(at) {
			return b.ID, true
		}
	}
	return kafka.NoBroker, false
}

// Heartbeat decides a BrokerHeartbeat request, versions 0 to 2: what a broker wants to be and what
// it may be.
//
//	fenced                 has the metadata up to its registration, and wants to serve -> unfenced
//	unfenced               wants to stop -> controlled shutdown: others lead what it led
//	controlled shutdown    leads nothing, and all others know -> may stop
//
// STALE_BROKER_EPOCH is for a process that has a successor, or is not registered. Source: KIP-631;
// Kafka's BrokerHeartbeatManager.
func (v View) Heartbeat(s *Sessions, now kafka.Instant, request *kmsg.BrokerHeartbeatRequest) (
	[]record.Record, *kmsg.BrokerHeartbeatResponse) {
	response := request.ResponseKind().(*kmsg.BrokerHeartbeatResponse)
	b := v.Image.Broker(kafka.BrokerID(request.BrokerID))
	if b == nil || b.Epoch != kafka.BrokerEpoch(request.BrokerEpoch) {
		response.ErrorCode = int16(kafka.ErrStaleBrokerEpoch)
		return nil, response
	}
	s.noteDisk(request)
	at := s.of(b)
	at.heard, at.metadata = now, kafka.Offset(request.CurrentMetadataOffset)
	response.IsCaughtUp = at.metadata >= kafka.Offset(b.Epoch)
	response.IsFenced = b.Fenced
	switch {
	case b.Fenced && request.WantShutdown:
		response.ShouldShutdown = true
	case b.Fenced && !request.WantFence && response.IsCaughtUp:
		response.IsFenced = false
		return v.unfence(b), response
	case !b.Fenced && request.WantFence && !s.isLastResort(v.Image, b.ID):
		response.IsFenced = true
		return v.Fence(b.ID), response
	case !b.Fenced && request.WantShutdown && !b.InControlledShutdown:
		at.leaves = v.Next
		return append(v.leaveAll(b.ID), &record.BrokerRegistrationChangeRecord{BrokerID: b.ID,
			BrokerEpoch: b.Epoch, InControlledShutdown: record.Set}), response
	case b.InControlledShutdown:
		if at.leaves == kafka.NoOffset {
			at.leaves = v.Next - 1 // another controller began it, and no record may follow
		}
		response.ShouldShutdown = !v.leads(b.ID) && s.know(v.Image, at.leaves)
		// The probe misses a JVM that is slow to exit, and a Kafka controller has no probe.
		if response.ShouldShutdown && (RunsKafka(v.Image, b.ID) || v.hasKafkaVoter()) {
			response.IsFenced = true
			return v.Fence(b.ID), response
		}
	}
	return nil, response
}

// Renew handles a heartbeat that changes nothing, from a broker that is active in both the
// committed and the proposed metadata. The response depends on no uncommitted record, and Renew may
// be called during another decision. It returns nil if the request needs View.Heartbeat.
func (s *Sessions) Renew(now kafka.Instant, committed, proposed *image.Image,
	q *kmsg.BrokerHeartbeatRequest) *kmsg.BrokerHeartbeatResponse {
	at := s.known(q)
	if at == nil || q.WantFence || q.WantShutdown {
		return nil
	}
	if !s.hasReported(at.id) || !slices.Equal(s.reports[at.id], reportIn(q)) {
		return nil
	}
	if changedDirs(committed, q) != nil || changedDirs(proposed, q) != nil {
		return nil
	}
	for _, b := range []*image.Broker{committed.Broker(at.id), proposed.Broker(at.id)} {
		if b == nil || b.Epoch != at.epoch || !b.Active() {
			return nil
		}
	}
	at.heard, at.metadata = now, kafka.Offset(q.CurrentMetadataOffset)
	response := q.ResponseKind().(*kmsg.BrokerHeartbeatResponse)
	response.IsFenced, response.IsCaughtUp = false, at.metadata >= kafka.Offset(at.epoch)
	return response
}

// know reports whether all brokers that serve have the metadata up to an offset.
func (s *Sessions) know(img *image.Image, upTo kafka.Offset) bool {
	for b := range img.Brokers() {
		if b.Active() && s.of(b).metadata < upTo {
			return false
		}
	}
	return true
}

// leads reports whether a broker leads anything.
func (v View) leads(id kafka.BrokerID) bool {
	for topic := range v.Image.Topics() {
		for _, p := range topic.Partitions() {
			if p.Leader == id {
				return true
			}
		}
	}
	return false
}
