package fetch

import (
	"odradek/broker/fetchsession"
	"odradek/broker/internal/session"
	"odradek/core/base/budget"
	"odradek/core/kafka"
	"odradek/core/wire"
)

// sessionPartitionsMax bounds the partitions that incremental requests can add to a session.
const sessionPartitionsMax = 2 * wire.RequestEntriesMax

// sessionState is this package's state of a fetch session, on the connection's shard.
type sessionState struct {
	handler *Handler
	context fetchContext
	// subscribers has an element for each shard, which is nil until a partition there is idle.
	subscribers []*subscriber
	// fetch is the latest request while it is in progress.
	fetch *fetch
	// connection is the connection of the latest request, and used is when that request ended.
	connection  *session.Session
	used        kafka.Instant
	charge      budget.Charge
	application int
	// opener is the request that created the session. It is zero once another has continued it.
	opener session.Ticket
	// activated is set if a partition has become active since the fetch listed its entries.
	activated bool
	// nextHeartbeat is the earliest time of the next heartbeat.
	nextHeartbeat kafka.Instant
}

func stateOf(s *fetchsession.Session) *sessionState { return s.State.(*sessionState) }

// sessionLink connects a fetch to its fetch session (KIP-227).
type sessionLink struct {
	// cache has the sessions of the consumers, or those of the followers.
	cache *fetchsession.Cache
	// joined is nil for a fetch without a session.
	joined *fetchsession.Session
	// state is the state of joined. It is nil unless this is the session's latest fetch.
	state *sessionState
	// incremental is set if the response omits unchanged partitions.
	incremental bool
}

// isLatest reports whether the fetch has a session, which no later fetch has taken over.
func (s *sessionLink) isLatest() bool { return s.state != nil }

// record stores a partition's outcome in the session, and reports whether the response must include
// it.
func (s *sessionLink) record(p *fetchsession.Partition, o *fetchOutcome) (include bool) {
	changed := s.joined.Report(p, fetchsession.Result{Error: o.code, HighWatermark: o.highWatermark,
		LogStartOffset: o.logStartOffset, Bytes: o.bytes(), Always: o.diverging || o.redirected})
	return changed || !s.incremental
}

// leave undoes fetch.joinSession, if the fetch has a session.
func (s *sessionLink) leave() {
	if s.isLatest() {
		s.state.fetch = nil
		s.state.used = s.state.handler.World.Loop.Now()
	}
	s.joined = nil
	s.state = nil
}

// isFollower reports whether the fetch comes from a broker that is authorized to replicate.
func (f *fetch) isFollower() bool { return f.session.cache == f.handler.followerSessions }

// openSession creates, continues or closes the session that the request names.
func (f *fetch) openSession(r runner) kafka.ErrorCode {
	h := f.handler
	connection := f.ticket.Session
	f.session.cache = h.consumerSessions
	if f.request.ReplicaID >= 0 && h.Node.Cluster != nil && connection.MayActAsNode() {
		f.session.cache = h.followerSessions
		connection.Follower = true
	}
	id, epoch := f.request.SessionID, f.request.SessionEpoch
	if epoch != fetchsession.InitialEpoch && epoch != fetchsession.FinalEpoch {
		return f.continueSession(r)
	}
	if id != 0 {
		f.session.cache.Remove(id)
	}
	if epoch == fetchsession.InitialEpoch {
		f.createSession()
	}
	return kafka.None
}

// createSession opens an empty session if there is a slot and memory for it.
func (f *fetch) createSession() {
	h := f.handler
	owner := f.raw.Caller.ClientID
	bytes := sessionBytes + int64(f.request.Entries())*memberBytes
	// A follower never resumes a session on another connection.
	h.followerSessions.RemoveFunc(func(other *fetchsession.Session) bool {
		return stateOf(other).connection.Closed
	})
	if !f.isFollower() {
		admitted := h.admitSession(owner, bytes)
		if !admitted {
			return
		}
	}
	now := h.World.Loop.Now()
	created := f.session.cache.Create(now, f.hasTopicIDs(), f.request.Entries(), h.sessionIDs.Uint64)
	if created == nil {
		return
	}
	if h.sessionMemory.Bytes() == 0 {
		h.sweep.Set(now.Plus(sweepInterval))
	}
	f.joinSession(created)
	state := f.session.state
	state.opener = f.ticket
	state.charge.Owner = owner
	state.application = budget.Application(owner)
	h.sessionMemory.Set(&state.charge, bytes)
}

// continueSession applies an incremental request to its session. After an error, the client starts
// over with a full fetch.
func (f *fetch) continueSession(r runner) kafka.ErrorCode {
	cache := f.session.cache
	now := f.handler.World.Loop.Now()
	found, code := cache.Find(now, f.request.SessionID, f.request.SessionEpoch, f.hasTopicIDs())
	if code != kafka.None {
		return code
	}
	f.joinSession(found)
	f.session.incremental = true
	f.updateSession(r)

	interrupted := !f.session.isLatest()
	if interrupted || found.Len() > sessionPartitionsMax {
		cache.Remove(found.ID())
		return kafka.ErrFetchSessionIDNotFound
	}
	if found.Len() == 0 {
		cache.Remove(found.ID())
		f.session.leave()
		return kafka.None
	}
	fits := f.chargeSession()
	if !fits {
		cache.Remove(found.ID())
		return kafka.ErrFetchSessionIDNotFound
	}
	return kafka.None
}

// joinSession makes the fetch the latest of its session. If an earlier fetch is still waiting on
// another connection, that fetch is completed, because it would no longer be notified of changes.
func (f *fetch) joinSession(joined *fetchsession.Session) {
	if joined.State == nil {
		joined.State = &sessionState{handler: f.handler, subscribers: make([]*subscriber, len(f.legs))}
	}
	state := stateOf(joined)
	f.session.joined = joined
	f.session.state = state
	if earlier := state.fetch; earlier != nil {
		earlier.session.state = nil
		earlier.Expire()
	}
	state.fetch = f
	state.opener = session.Ticket{}
	state.connection = f.ticket.Session
}

// updateSession adds and removes the request's partitions, until a later request takes over.
func (f *fetch) updateSession(r runner) {
	s := &f.session
	f.eachWanted(func(key fetchsession.Key, wanted fetchsession.Wanted) {
		if s.isLatest() {
			s.cache.Want(s.joined, key, wanted)
			r.pace(1)
		}
	})
	for i := range f.request.Forgotten {
		topic := &f.request.Forgotten[i]
		for _, partition := range topic.Partitions {
			r.pace(1)
			if !s.isLatest() {
				return
			}
			s.cache.Forget(s.joined, fetchsession.Key{
				Topic: topic.TopicID, Name: string(topic.Name), Partition: partition})
		}
	}
}

// fillSession adds the partitions of a full fetch to its new session.
func (f *fetch) fillSession(r runner) {
	f.eachWanted(func(key fetchsession.Key, wanted fetchsession.Wanted) {
		r.pace(1)
		f.session.cache.Want(f.session.joined, key, wanted)
	})
	f.chargeSession() // createSession has admitted it
}

func (f *fetch) eachWanted(use func(fetchsession.Key, fetchsession.Wanted)) {
	for i := range f.request.Topics {
		topic := &f.request.Topics[i]
		name := string(topic.Name)
		for j := range topic.Partitions {
			wanted := wantedOf(&topic.Partitions[j])
			wanted.Follower = f.request.ReplicaID >= 0
			use(fetchsession.Key{Topic: topic.TopicID, Name: name,
				Partition: topic.Partitions[j].Partition}, wanted)
		}
	}
}

// listActive lists the session's active partitions as the entries of the fetch.
func (f *fetch) listActive(r runner) {
	f.checkContext()
	f.session.state.activated = false
	active := f.session.joined.Active()
	f.growEntries(r, len(active))
	// Only a later fetch can change these elements during a yield.
	for i := 0; i < len(active) && f.session.isLatest(); i++ {
		f.listMember(active[i])
		r.pace(1)
	}
}

func (f *fetch) listMember(p *fetchsession.Partition) {
	name := fetchName{id: p.Topic, partition: p.Partition, member: p}
	if n := len(f.names); n > 0 && string(f.names[n-1].topic) == p.Name {
		name.topic = f.names[n-1].topic
	} else {
		name.topic = []byte(p.Name)
	}
	f.addEntry(name, p.Wanted)
}

// hasTopicIDs reports whether the request identifies topics by ID instead of by name.
func (f *fetch) hasTopicIDs() bool { return f.raw.Header.Version >= 13 }
