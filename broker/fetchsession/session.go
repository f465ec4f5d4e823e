package fetchsession

import (
	"math"
	"strings"

	"odradek/core/assert"
	"odradek/core/kafka"
)

// Key identifies a partition within a session. From Fetch version 13 it uses Topic, and in earlier
// versions Name. The unused field is zero.
type Key struct {
	Topic     kafka.TopicID
	Name      string
	Partition kafka.Partition
}

// Wanted holds the fetch parameters of one partition.
type Wanted struct {
	Offset             kafka.Offset
	CurrentLeaderEpoch kafka.LeaderEpoch
	LastFetchedEpoch   kafka.LeaderEpoch
	// LogStartOffset is the follower's log start offset.
	LogStartOffset kafka.Offset
	// Follower is set if a broker is fetching for its replica.
	Follower bool
	// BytesMax limits the record bytes returned for this partition.
	BytesMax int32
}

// Partition is one partition of a fetch.
type Partition struct {
	Key
	Wanted
	// The offsets last sent to the client. highWatermark is kafka.NoOffset initially and after an
	// error, which forces the partition into the next response.
	highWatermark  kafka.Offset
	logStartOffset kafka.Offset
	// resolved is set once the topic has been found.
	resolved bool
	// ownsName is set if the partition does not share its topic name with an earlier one.
	ownsName bool
	// listed is set while the partition is in Session.active, and forgotten once it has left the
	// session.
	listed, forgotten bool
	omissions         uint32
	// subscription is set while the partition is idle.
	subscription Subscription
	// rank increases along the serving order.
	rank uint64

	prev, next *Partition
	session    *Session
}

// Session is one client's cached list of partitions, in serving order.
type Session struct {
	// State is opaque data that the caller attaches to the session.
	State any

	id       int32
	epoch    int32
	topicIDs bool
	index    map[Key]*Partition
	first    *Partition
	last     *Partition
	created  kafka.Instant
	lastUsed kafka.Instant
	// active holds the active partitions. It may also hold partitions that have since become idle or
	// left the session, until Active removes them.
	active   []*Partition
	lastRank uint64
	removed  bool
	// lenMax is the highest Len so far. nameBytes sums the names that the partitions own.
	lenMax, nameBytes int
}

// ID returns the session ID, which is never zero.
func (s *Session) ID() int32 { return s.id }

// Removed reports whether the session has been closed or evicted.
func (s *Session) Removed() bool { return s.removed }

// Len returns the number of partitions.
func (s *Session) Len() int { return len(s.index) }

// Footprint returns what determines the session's memory: the most partitions that it has had,
// because its index never shrinks, and the bytes of its topic names.
func (s *Session) Footprint() (partitions, nameBytes int) { return s.lenMax, s.nameBytes }

// First returns the first partition in serving order. Use Next to iterate.
func (s *Session) First() *Partition { return s.first }

// Next returns the partition after p in serving order, or nil.
func (p *Partition) Next() *Partition { return p.next }

// Resolve records whether the partition's topic exists, and reports whether it has ever existed in
// this session. Once a topic ID is resolved, a deleted topic is reported as
// UNKNOWN_TOPIC_OR_PARTITION, not UNKNOWN_TOPIC_ID. Source: Kafka,
// FetchSession.CachedPartition.maybeResolveUnknownName.
func (p *Partition) Resolve(exists bool) (everExisted bool) {
	p.resolved = p.resolved || exists
	return p.resolved
}

// want adds a partition or updates its fetch parameters. If a follower lists a partition again, the
// next response always includes it, because the follower may have ignored the previous response.
func (s *Session) want(key Key, wanted Wanted) {
	if p := s.index[key]; p != nil {
		p.Wanted = wanted
		p.Activate()
		if wanted.Follower {
			p.highWatermark = kafka.NoOffset
		}
		return
	}
	ownsName := s.last == nil || s.last.Name != key.Name
	if ownsName {
		key.Name = strings.Clone(key.Name) // the name may alias the request frame
		s.nameBytes += len(key.Name)
	} else {
		key.Name = s.last.Name
	}
	p := &Partition{Key: key, Wanted: wanted, session: s, ownsName: ownsName,
		highWatermark: kafka.NoOffset, logStartOffset: kafka.NoOffset}
	s.index[key] = p
	s.lenMax = max(s.lenMax, len(s.index))
	s.append(p)
	p.Activate()
}

func (s *Session) forget(key Key) {
	if p := s.index[key]; p != nil {
		delete(s.index, key)
		s.unlink(p)
		if p.ownsName {
			s.nameBytes -= len(p.Name)
		}
		p.forgotten = true
		p.unsubscribe()
	}
}

func (s *Session) append(p *Partition) {
	s.lastRank++
	p.prev, p.next, p.rank = s.last, nil, s.lastRank
	if s.last != nil {
		s.last.next = p
	} else {
		s.first = p
	}
	s.last = p
}

func (s *Session) unlink(p *Partition) {
	if p.prev != nil {
		p.prev.next = p.next
	} else {
		s.first = p.next
	}
	if p.next != nil {
		p.next.prev = p.prev
	} else {
		s.last = p.prev
	}
	p.prev, p.next = nil, nil
}

// Result is the fetch result of one partition.
type Result struct {
	Error          kafka.ErrorCode
	HighWatermark  kafka.Offset
	LogStartOffset kafka.Offset
	Bytes          int64
	// Always forces the partition into the response, for a diverging epoch or a preferred read
	// replica.
	Always bool
}

// Report reports whether an incremental response must include the partition, and records the
// offsets sent. A partition that returned records moves to the end of the list, so that a byte
// limit cannot starve the others.
//
// Source: Kafka, FetchSession.CachedPartition.maybeUpdateResponseData.
func (s *Session) Report(p *Partition, a Result) (include bool) {
	assert.That(p.session == s, "the partition belongs to the session")
	include = a.Always || a.Bytes > 0 ||
		a.HighWatermark != p.highWatermark || a.LogStartOffset != p.logStartOffset
	p.highWatermark, p.logStartOffset = a.HighWatermark, a.LogStartOffset
	if a.Error != kafka.None {
		// Clear the recorded high watermark, so that the next response also includes the partition, even
		// if nothing has changed.
		p.highWatermark = kafka.NoOffset
		include = true
	}
	if include {
		p.Activate()
	} else {
		p.omissions++
	}
	if a.Bytes > 0 && !p.forgotten {
		s.unlink(p)
		s.append(p)
	}
	return include
}

// nextEpoch returns the epoch after e. It wraps from 2^31-1 to 1, because 0 and -1 are reserved for
// full fetches.
func nextEpoch(e int32) int32 { return e%math.MaxInt32 + 1 }
