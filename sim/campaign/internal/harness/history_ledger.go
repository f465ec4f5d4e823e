package harness

import (
	"fmt"
	"slices"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/jepsen/check"
)

// Ledger is the clients' model of the cluster metadata. Only one client changes metadata, so its
// responses determine the expected state.
type Ledger struct {
	// MayBeStale is set in a cluster, where a broker may respond from stale metadata.
	MayBeStale bool
	Topics     []*Topic
	ByID       map[kafka.TopicID]*Topic
	// Assigned holds the last replica assignment of each partition. An entry is nil after a lost
	// response, because that request may take effect at any time.
	Assigned map[kafka.TopicPartition][]int32
	// ignored holds predicates for the topics that workloads and scenarios manage themselves.
	ignored []func(name string) bool
}

// Topic is one requested topic. A reused name is a different Topic.
type Topic struct {
	Name string
	// ID is zero until a client has learned it.
	ID kafka.TopicID
	// Retention is set if retention may delete records.
	Retention bool
	// Compacted is set if compaction may remove records.
	Compacted bool
	// Temporary topics get deleted and their names reused, so only their IDs are unambiguous.
	Temporary bool
	// AutoCreated topics are never deleted and their names never reused, because a delayed request
	// could create them again.
	AutoCreated bool
	// requested is when the topic's creation was requested. known is when a response first proved that
	// the topic exists. Rejected is set if the topic was certainly never created.
	requested, known check.Event
	Rejected         bool
	// Created is when creation was acknowledged, after which every shard serves the topic. Other
	// clients may see it earlier.
	Created check.Event
	// DeleteSent is when deletion was first requested, and Deleted when it was acknowledged. Both
	// start as check.Never.
	DeleteSent, Deleted check.Event
	// The topic has had at least Partitions partitions since PartitionsSince, and has at most
	// PartitionsMax.
	Partitions, PartitionsMax int32
	PartitionsSince           check.Event
	Settings                  []*Setting
	// MayBeReset is set if an AlterConfigs request with an unknown outcome may still take effect. It
	// would delete all settings that it omits, even those set after it was sent.
	MayBeReset bool
}

// Setting is one of a topic's configurations.
type Setting struct {
	Name string
	// Value is the last confirmed value, in effect from Since. "" is the default.
	Value string
	Since check.Event
	// Possible holds values from requests with unknown outcomes, which may arrive long after their
	// timeout.
	Possible []string
	// MayBeReset is set if a request with an unknown outcome may still delete the setting.
	MayBeReset bool
}

// NewLedger returns an empty ledger. Set mayBeStale if a broker may respond from stale metadata.
func NewLedger(mayBeStale bool) *Ledger {
	return &Ledger{MayBeStale: mayBeStale, Assigned: map[kafka.TopicPartition][]int32{},
		ByID: map[kafka.TopicID]*Topic{}}
}

// Ignore exempts topics from the check that every listed topic is in the ledger.
func (l *Ledger) Ignore(match func(name string) bool) { l.ignored = append(l.ignored, match) }

// Partition returns the history's key for one of the topic's partitions.
func (t *Topic) Partition(index int32) kafka.TopicPartition {
	return kafka.TopicPartition{Topic: t.ID, Partition: kafka.Partition(index)}
}

// Usable returns the topics that clients can produce to.
func (l *Ledger) Usable() []*Topic {
	var list []*Topic
	for _, t := range l.Topics {
		if !t.ID.IsZero() && t.Deleted == check.Never {
			list = append(list, t)
		}
	}
	return list
}

// Add records a topic that is about to be requested.
func (l *Ledger) Add(name string, partitions int32, now check.Event) *Topic {
	t := &Topic{Name: name, requested: now, known: check.Never, Created: check.Never,
		DeleteSent: check.Never, Deleted: check.Never, Partitions: partitions, PartitionsMax: partitions}
	l.Topics = append(l.Topics, t)
	return t
}

// Confirm records a topic's observed ID and returns any inconsistency.
func (l *Ledger) Confirm(t *Topic, id kafka.TopicID, now check.Event) string {
	switch other := l.ByID[id]; {
	case id.IsZero():
		return fmt.Sprintf("topic %s has no id", t.Name)
	case other != nil && other != t:
		return fmt.Sprintf("topics %s and %s have the same id %s", other.Name, t.Name, id)
	case !t.ID.IsZero() && t.ID != id:
		return fmt.Sprintf("topic %s had id %s and now has %s", t.Name, t.ID, id)
	case t.Rejected:
		return fmt.Sprintf("topic %s exists, though its creation was refused", t.Name)
	}
	if t.ID.IsZero() {
		t.ID, t.known = id, now
		l.ByID[id] = t
	}
	return ""
}

// Named returns the latest topic with a name whose creation was not rejected, or nil.
func (l *Ledger) Named(name string) *Topic {
	for _, t := range slices.Backward(l.Topics) {
		if t.Name == name && !t.Rejected {
			return t
		}
	}
	return nil
}

// ListedTopic is a topic as listed in a response.
type ListedTopic struct {
	Name       string
	ID         kafka.TopicID
	Partitions int32
}

// Compare checks a list of all topics against the ledger and returns the first inconsistency, or
// "". If shardsLag is set, a topic may be missing until its creation has been acknowledged, because
// the responding shard may not know it yet.
func (l *Ledger) Compare(all []ListedTopic, called, returned check.Event, shardsLag bool) string {
	present, now := map[*Topic]bool{}, returned
	if l.MayBeStale {
		called, returned = 0, check.Never // the broker's metadata may be arbitrarily stale
	}
	for i := range all {
		s := &all[i]
		if s.Name == kafka.ConsumerOffsetsTopic || s.Name == kafka.TransactionStateTopic ||
			s.Name == kafka.ShareGroupStateTopic ||
			slices.ContainsFunc(l.ignored, func(match func(string) bool) bool { return match(s.Name) }) {
			continue // created by FindCoordinator, or managed by another workload
		}
		t := l.ByID[s.ID]
		if t == nil {
			t = l.Named(s.Name)
		}
		if t == nil || t.Name != s.Name {
			return fmt.Sprintf("topic %s exists, but no client created it", s.Name)
		}
		if problem := l.Confirm(t, s.ID, min(returned, now)); problem != "" {
			return problem
		}
		if t.Deleted < called {
			return fmt.Sprintf("topic %s exists after its deletion was acknowledged", t.Name)
		}
		if s.Partitions > t.PartitionsMax || s.Partitions < t.Partitions && t.PartitionsSince < called {
			return fmt.Sprintf("topic %s has %d partitions, and should have %d to %d",
				t.Name, s.Partitions, t.Partitions, t.PartitionsMax)
		}
		present[t] = true
	}
	for _, t := range l.Topics {
		since := t.known
		if shardsLag {
			since = t.Created
		}
		if !present[t] && since < called && t.DeleteSent > returned {
			return fmt.Sprintf("topic %s is missing, but no client deleted it", t.Name)
		}
	}
	return ""
}

// Setting returns a topic's setting, creating it if necessary.
func (t *Topic) Setting(name string) *Setting {
	for _, s := range t.Settings {
		if s.Name == name {
			return s
		}
	}
	s := &Setting{Name: name, MayBeReset: t.MayBeReset}
	t.Settings = append(t.Settings, s)
	return s
}

// Overrides reports whether a setting may ever have differed from the default.
func (t *Topic) Overrides(name string) bool {
	return slices.ContainsFunc(t.Settings, func(s *Setting) bool { return s.Name == name })
}

// RetainsNothing reports whether retention must delete all of a topic's records, including the
// active segment.
func (t *Topic) RetainsNothing() bool { return t.Setting(config.RetentionBytes).Value == "0" }

// Set records a confirmed value; "" is the default.
func (s *Setting) Set(value string, now check.Event) { s.Value, s.Since = value, now }

// Allows reports whether a response may contain value, given the event at which its request was
// sent.
func (s *Setting) Allows(value string, called check.Event) bool {
	return called < s.Since || s.MayBeReset || value == s.Value || slices.Contains(s.Possible, value)
}

// Permanent returns a topic that is never deleted, or nil.
func (l *Ledger) Permanent() *Topic {
	for _, t := range l.Usable() {
		if !t.Temporary && t.DeleteSent == check.Never {
			return t
		}
	}
	return nil
}

// BeginChange records that a request in flight may set the setting to value, or delete it if value
// is "", at any time. Call undo to withdraw that possibility once the outcome is known.
func (s *Setting) BeginChange(value string) (undo func()) {
	mayBeReset, possible := s.MayBeReset, len(s.Possible)
	if value == "" {
		s.MayBeReset = true
	} else {
		s.Possible = append(s.Possible, value)
	}
	return func() { s.MayBeReset, s.Possible = mayBeReset, s.Possible[:possible] }
}
