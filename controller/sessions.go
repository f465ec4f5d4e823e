package controller

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/protocol/dirstate"
)

// Sessions is the active controller's in-memory state of each broker: its last heartbeat and its
// metadata offset. It is not replicated, so a new controller starts with new sessions.
type Sessions struct {
	timeout time.Duration
	// slowTimeout replaces timeout for brokers with a long heartbeat interval.
	slowTimeout time.Duration
	brokers     []session
	// The following maps are modified only by decisions (request handlers, see Decision), which run
	// one at a time. A decision may therefore read the maps even while it runs on a worker thread.
	reports    map[kafka.BrokerID]dirstate.Report
	recoveries map[kafka.TopicPartition]*recovery
	replaced   map[kafka.BrokerID]replacedIncarnations
}

type session struct {
	id          kafka.BrokerID
	epoch       kafka.BrokerEpoch
	lastContact kafka.Instant
	// slow is set for Apache Kafka and for a broker with SlowHeartbeatFeature.
	slow bool
	// silent is set for a session inherited from the previous controller, until the broker contacts
	// this controller.
	silent bool
	// inFlight counts the heartbeats that await a response. The broker cannot send another meanwhile.
	inFlight int
	// metadata is the broker's last applied metadata offset.
	metadata kafka.Offset
	// shutdownOffset is the metadata offset at which controlled shutdown began, or NoOffset. The
	// broker may exit once all active brokers have reached it and so know the new leaders.
	shutdownOffset kafka.Offset
}

// NewSessions returns the sessions of a new active controller. Every unfenced broker gets one,
// because a broker that crashed while there was no controller would otherwise lead forever
// (KAFKA-18138).
//
// These sessions start with only half the timeout left, unless the broker's heartbeats are slow.
// Half is enough, because a live broker sends its next heartbeat to the new controller, and the
// timeout is at least two heartbeat intervals. It also shortens the outage if the dead broker was
// the previous controller, whose failure has already taken one timeout to detect.
func NewSessions(now kafka.Instant, timeout time.Duration, img *image.Image) *Sessions {
	s := &Sessions{timeout: timeout, slowTimeout: timeout,
		reports:    map[kafka.BrokerID]dirstate.Report{},
		replaced:   map[kafka.BrokerID]replacedIncarnations{},
		recoveries: map[kafka.TopicPartition]*recovery{}}
	for b := range img.Brokers() {
		if !b.Fenced {
			inherited := s.of(b)
			inherited.lastContact, inherited.silent = now.Plus(-timeout/2), true
			if inherited.slow {
				inherited.lastContact = now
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
		return b.lastContact.Plus(s.slowTimeout)
	}
	return b.lastContact.Plus(s.timeout)
}

// of returns a broker's session, and starts a new one if the broker epoch has changed.
func (s *Sessions) of(broker *image.Broker) *session {
	id, epoch := broker.ID, broker.Epoch
	at := slices.IndexFunc(s.brokers, func(b session) bool { return b.id == id })
	if at < 0 {
		at = len(s.brokers)
		s.brokers = append(s.brokers, session{id: id, epoch: -1})
	}
	if b := &s.brokers[at]; b.epoch != epoch {
		*b = session{id: id, epoch: epoch, metadata: kafka.NoOffset, shutdownOffset: kafka.NoOffset}
		b.slow = registeredByKafka(broker.Features) ||
			rangeOf(broker.Features, SlowHeartbeatFeature).Max > 0
	}
	return &s.brokers[at]
}

// OnHeartbeat records the arrival of a heartbeat. The session does not expire until the caller
// calls OnResponse, because the heartbeat may be queued behind other requests.
func (s *Sessions) OnHeartbeat(now kafka.Instant, q *kmsg.BrokerHeartbeatRequest) {
	if b := s.find(q); b != nil {
		b.lastContact, b.silent = now, false
		b.inFlight++
	}
}

// OnResponse records the response to a heartbeat that was passed to OnHeartbeat.
func (s *Sessions) OnResponse(now kafka.Instant, q *kmsg.BrokerHeartbeatRequest) {
	if b := s.find(q); b != nil && b.inFlight > 0 {
		b.lastContact = now
		b.inFlight--
	}
}

// find returns the session that a heartbeat belongs to, or nil.
func (s *Sessions) find(q *kmsg.BrokerHeartbeatRequest) *session {
	for i := range s.brokers {
		if b := &s.brokers[i]; b.id == kafka.BrokerID(q.BrokerID) &&
			b.epoch == kafka.BrokerEpoch(q.BrokerEpoch) {
			return b
		}
	}
	return nil
}

// ExtendTimeouts extends all sessions by the time for which the controller was busy, because it may
// have missed heartbeats meanwhile.
func (s *Sessions) ExtendTimeouts(busy time.Duration) {
	for i := range s.brokers {
		s.brokers[i].lastContact = s.brokers[i].lastContact.Plus(busy)
	}
}

// Live reports whether a broker has an unexpired session.
func (s *Sessions) Live(now kafka.Instant, id kafka.BrokerID) bool {
	return slices.ContainsFunc(s.brokers, func(b session) bool {
		return b.id == id && now < s.expiry(&b)
	})
}

// defersRegistration reports whether a restarted broker must retry its registration later. That is
// the case while this controller is new and some other unfenced broker has neither contacted it nor
// been fenced. The delay matters after an outage of the whole cluster, because registering removes
// a broker from its ISRs. Without the delay, the brokers that return first could leave a dead
// broker as the last ISR member, and the partition would have no leader.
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
		own.lastContact = now // keep this session alive until the silent broker's has expired
	}
	return defers
}

// Expired returns an unfenced broker whose session has expired. Brokers are fenced one at a time,
// because each one's partition changes depend on those of the previous one (KAFKA-13173).
func (s *Sessions) Expired(now kafka.Instant, img *image.Image) (id kafka.BrokerID, ok bool) {
	for b := range img.Brokers() {
		if session := s.of(b); !b.Fenced && session.inFlight == 0 && now >= s.expiry(session) {
			return b.ID, true
		}
	}
	return kafka.NoBroker, false
}

// Heartbeat handles a BrokerHeartbeat request, versions 0 to 2, and advances the broker's state:
//
//	fenced                 has caught up to its registration and wants to serve -> unfenced
//	unfenced               wants to shut down -> controlled shutdown: its leaderships move
//	controlled shutdown    leads nothing, and all active brokers have applied that -> may exit
//
// An unregistered broker or an old incarnation gets STALE_BROKER_EPOCH. Source: KIP-631; Kafka's
// BrokerHeartbeatManager.
func (v View) Heartbeat(s *Sessions, now kafka.Instant, request *kmsg.BrokerHeartbeatRequest) (
	[]record.Record, *kmsg.BrokerHeartbeatResponse) {
	response := request.ResponseKind().(*kmsg.BrokerHeartbeatResponse)
	b := v.Image.Broker(kafka.BrokerID(request.BrokerID))
	if b == nil || b.Epoch != kafka.BrokerEpoch(request.BrokerEpoch) {
		response.ErrorCode = int16(kafka.ErrStaleBrokerEpoch)
		return nil, response
	}
	s.recordDirStates(request)
	session := s.of(b)
	session.lastContact, session.metadata = now, kafka.Offset(request.CurrentMetadataOffset)
	response.IsCaughtUp = session.metadata >= kafka.Offset(b.Epoch)
	response.IsFenced = b.Fenced
	switch {
	case b.Fenced && request.WantShutdown:
		response.ShouldShutdown = true
	case b.Fenced && !request.WantFence && response.IsCaughtUp:
		response.IsFenced = false
		return v.unfence(b), response
	case !b.Fenced && request.WantFence && !s.noBrokerAppliesMetadata(v.Image, b.ID):
		response.IsFenced = true
		return v.Fence(b.ID), response
	case !b.Fenced && request.WantShutdown && !b.InControlledShutdown:
		session.shutdownOffset = v.Next
		return append(v.leaveAll(b.ID), &record.BrokerRegistrationChangeRecord{BrokerID: b.ID,
			BrokerEpoch: b.Epoch, InControlledShutdown: record.Set}), response
	case b.InControlledShutdown:
		if session.shutdownOffset == kafka.NoOffset {
			// The previous controller started the shutdown, at an unknown offset. Wait for the last written
			// offset rather than the next one, which an idle log would never reach.
			session.shutdownOffset = v.Next - 1
		}
		response.ShouldShutdown = !v.leads(b.ID) && s.allApplied(v.Image, session.shutdownOffset)
		// Fence the broker now, because its exit may go undetected. Odradek's check for exited brokers
		// misses a JVM that is slow to exit, and a Kafka controller has no such check.
		if response.ShouldShutdown && (RunsKafka(v.Image, b.ID) || v.hasKafkaVoter()) {
			response.IsFenced = true
			return v.Fence(b.ID), response
		}
	}
	return nil, response
}

// Renew is a fast path for a heartbeat that changes nothing, from a broker that is active in both
// the committed and the proposed metadata. Its response depends on no uncommitted record, so it may
// be called while a decision is in progress. It returns nil if the request needs View.Heartbeat.
func (s *Sessions) Renew(now kafka.Instant, committed, proposed *image.Image,
	q *kmsg.BrokerHeartbeatRequest) *kmsg.BrokerHeartbeatResponse {
	session := s.find(q)
	if session == nil || q.WantFence || q.WantShutdown {
		return nil
	}
	if !s.hasReported(session.id) || !slices.Equal(s.reports[session.id], reportIn(q)) {
		return nil
	}
	if changedDirs(committed, q) != nil || changedDirs(proposed, q) != nil {
		return nil
	}
	for _, b := range []*image.Broker{committed.Broker(session.id), proposed.Broker(session.id)} {
		if b == nil || b.Epoch != session.epoch || !b.Active() {
			return nil
		}
	}
	session.lastContact, session.metadata = now, kafka.Offset(q.CurrentMetadataOffset)
	response := q.ResponseKind().(*kmsg.BrokerHeartbeatResponse)
	response.IsFenced, response.IsCaughtUp = false, session.metadata >= kafka.Offset(session.epoch)
	return response
}

// allApplied reports whether all active brokers have applied the metadata up to an offset.
func (s *Sessions) allApplied(img *image.Image, upTo kafka.Offset) bool {
	for b := range img.Brokers() {
		if b.Active() && s.of(b).metadata < upTo {
			return false
		}
	}
	return true
}

// leads reports whether a broker leads any partition.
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
