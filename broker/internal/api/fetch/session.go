package fetch

import (
	"odradek/broker/fetchsession"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/core/wire"
)

// sessionPartitionsMax bounds the partitions that incremental requests can add to a session.
const sessionPartitionsMax = 2 * wire.RequestEntriesMax

// openSession creates, updates or closes the session that the request names. Source: KIP-227.
func (f *fetch) openSession(t *task.Task) kafka.ErrorCode {
	r := &f.request
	cache := f.handler.consumerSessions
	if r.ReplicaID >= 0 && f.handler.Node.Cluster != nil && f.ticket.Session.MayActAsNode() {
		cache, f.ticket.Session.Follower = f.handler.followerSessions, true
	}
	f.sessionCache = cache
	now := f.handler.World.Loop.Now()
	topicIDs := f.raw.Header.Version >= 13
	if r.SessionEpoch == fetchsession.InitialEpoch || r.SessionEpoch == fetchsession.FinalEpoch {
		if r.SessionID != 0 {
			cache.Remove(r.SessionID)
		}
		if r.SessionEpoch == fetchsession.InitialEpoch {
			f.createSession(topicIDs)
		}
		return kafka.None
	}
	session, code := cache.Find(now, r.SessionID, r.SessionEpoch, topicIDs)
	if code != kafka.None {
		return code
	}
	f.joinSession(session)
	f.incremental = true
	f.updateSession(t)
	if f.state == nil { // a later request has interrupted the update
		cache.Remove(session.ID())
		return kafka.ErrFetchSessionIDNotFound
	}
	if session.Len() == 0 {
		cache.Remove(session.ID())
		f.leaveSession()
		return kafka.None
	}
	if session.Len() > sessionPartitionsMax || !f.chargeSession() {
		cache.Remove(session.ID())
		return kafka.ErrFetchSessionIDNotFound // the client starts over with a full fetch
	}
	return kafka.None
}

// isFollower reports whether the fetch comes from a broker that is authorized to replicate.
func (f *fetch) isFollower() bool { return f.sessionCache == f.handler.followerSessions }

func (f *fetch) leaveSession() {
	if f.state != nil {
		f.state.fetch = nil
		f.state.used = f.handler.World.Loop.Now()
	}
	f.session, f.state = nil, nil
}

// updateSession applies an incremental request to its session, until a later one takes it over.
func (f *fetch) updateSession(t *task.Task) {
	cache := f.sessionCache
	f.eachWanted(func(key fetchsession.Key, wanted fetchsession.Wanted) {
		if f.state != nil {
			cache.Want(f.session, key, wanted)
			pace(t)
		}
	})
	for i := range f.request.Forgotten {
		topic := &f.request.Forgotten[i]
		for _, partition := range topic.Partitions {
			pace(t)
			if f.state == nil {
				return
			}
			cache.Forget(f.session, fetchsession.Key{
				Topic: topic.TopicID, Name: string(topic.Name), Partition: partition})
		}
	}
}

// fillSession adds the partitions of a full fetch to its new session.
func (f *fetch) fillSession(t *task.Task) {
	f.eachWanted(func(key fetchsession.Key, wanted fetchsession.Wanted) {
		pace(t)
		f.sessionCache.Want(f.session, key, wanted)
	})
	f.chargeSession() // createSession has admitted it
}

// listRequest builds the entries of a fetch without a session.
func (f *fetch) listRequest(t *task.Task) {
	f.growEntries(t, f.request.Entries())
	for i := range f.request.Topics {
		topic := &f.request.Topics[i]
		for j := range topic.Partitions {
			pace(t)
			name := fetchName{topic: topic.Name, id: topic.TopicID,
				partition: topic.Partitions[j].Partition}
			if !f.replaceListed(name, wantedOf(&topic.Partitions[j])) {
				f.list(name, wantedOf(&topic.Partitions[j]))
			}
		}
	}
}

// deduplicatedPartitionsMax is the number of entries above which a fetch stops searching for
// duplicate partitions. Later duplicates are served twice, which is harmless.
const deduplicatedPartitionsMax = 32

// replaceListed overwrites an earlier entry for the same partition, as Kafka does, and reports
// whether there was one.
func (f *fetch) replaceListed(name fetchName, wanted fetchsession.Wanted) bool {
	if len(f.names) > deduplicatedPartitionsMax {
		return false
	}
	for i := range f.names {
		known := &f.names[i]
		if known.partition == name.partition && known.id == name.id &&
			string(known.topic) == string(name.topic) {
			f.entries[i].offset, f.entries[i].bytesMax = wanted.Offset, int(wanted.BytesMax)
			f.entries[i].currentLeaderEpoch = wanted.CurrentLeaderEpoch
			f.entries[i].lastFetchedEpoch = wanted.LastFetchedEpoch
			return true
		}
	}
	return false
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

func wantedOf(p *wire.FetchPartition) fetchsession.Wanted {
	return fetchsession.Wanted{
		Offset:             p.FetchOffset,
		CurrentLeaderEpoch: p.CurrentLeaderEpoch,
		LastFetchedEpoch:   p.LastFetchedEpoch,
		LogStartOffset:     p.LogStartOffset,
		BytesMax:           p.MaxBytes,
	}
}

func (f *fetch) listMember(p *fetchsession.Partition) {
	name := fetchName{id: p.Topic, partition: p.Partition, member: p}
	if n := len(f.names); n > 0 && string(f.names[n-1].topic) == p.Name {
		name.topic = f.names[n-1].topic
	} else {
		name.topic = []byte(p.Name)
	}
	f.list(name, p.Wanted)
}

func (f *fetch) list(name fetchName, wanted fetchsession.Wanted) {
	f.names = append(f.names, name)
	f.entries = append(f.entries, newEntry(wanted))
}

func newEntry(wanted fetchsession.Wanted) fetchEntry {
	return fetchEntry{
		offset:             wanted.Offset,
		currentLeaderEpoch: wanted.CurrentLeaderEpoch,
		lastFetchedEpoch:   wanted.LastFetchedEpoch,
		bytesMax:           int(wanted.BytesMax),
		logStart:           wanted.LogStartOffset,
	}
}
