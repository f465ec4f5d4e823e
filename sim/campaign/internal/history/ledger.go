package history

import (
	"fmt"
	"slices"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/jepsen/check"
)

// Ledger is what the clients know of the cluster's metadata: which topics were
// asked for, and what the broker said. Only one client changes metadata, so that
// what holds at any moment follows from its answers.
type Ledger struct {
	// MayBeStale: there are several brokers, and who is asked need not have heard of everything yet.
	MayBeStale bool
	Topics     []*Topic
	ByID       map[kafka.TopicID]*Topic
	// Assigned are the replicas that partitions were given last; nil since an answer did not come, as
	// the request may have its effect at any time.
	Assigned map[kafka.TopicPartition][]int32
	// ignored match the topics that workloads and scenarios manage themselves.
	ignored []func(name string) bool
}

// Topic is one topic that somebody asked for. A name that is used again is
// another topic.
type Topic struct {
	Name string
	// ID is zero until somebody was told it.
	ID kafka.TopicID
	// Retention: records may go by themselves.
	Retention bool
	// Compacted: records go when their key has a newer one.
	Compacted bool
	// Temporary topics are deleted some day, and their names used again, so only
	// requests that name them by id mean them for sure.
	Temporary bool
	// AutoCreated topics were made by their first use, which may come late and make them again: they
	// stay, and their names are nobody else's.
	AutoCreated bool
	// asked is when the topic was asked for, known since when it certainly
	// existed, refused whether it certainly never did.
	asked, known check.Event
	Rejected     bool
	// Created is when the broker answered that it was made: since then every
	// shard serves it. Others may hear of it earlier.
	Created check.Event
	// DeleteSent is when its deletion was first asked for, Deleted when that was
	// answered; check.Never before.
	DeleteSent, Deleted check.Event
	// Partitions is how many it has at least, since the event; PartitionsMax how
	// many it may have.
	Partitions, PartitionsMax int32
	PartitionsSince           check.Event
	Settings                  []*Setting
	// MayBeReset: a request of unknown outcome takes back all settings that it does not name, some day
	// or never. That is also true of those that are set after it was sent.
	MayBeReset bool
}

// Setting is one of a topic's configurations.
type Setting struct {
	Name string
	// Value is what was last set for sure, since the event; "" is the default.
	Value string
	Since check.Event
	// Possible are values whose setting has no known outcome: a request may arrive
	// long after its client gave it up.
	Possible []string
	// MayBeReset: a request of unknown outcome takes the setting back, some day or never.
	MayBeReset bool
}

// NewLedger returns an empty ledger. Set lags if a broker may respond from stale metadata.
func NewLedger(lags bool) *Ledger {
	return &Ledger{MayBeStale: lags, Assigned: map[kafka.TopicPartition][]int32{},
		ByID: map[kafka.TopicID]*Topic{}}
}

// Ignore exempts topics from the check that every listed topic is in the ledger.
func (l *Ledger) Ignore(match func(name string) bool) { l.ignored = append(l.ignored, match) }

// Partition names a partition as the history does.
func (t *Topic) Partition(index int32) kafka.TopicPartition {
	return kafka.TopicPartition{Topic: t.ID, Partition: kafka.Partition(index)}
}

// Usable are the topics that records can be sent to.
func (l *Ledger) Usable() []*Topic {
	var list []*Topic
	for _, t := range l.Topics {
		if !t.ID.IsZero() && t.Deleted == check.Never {
			list = append(list, t)
		}
	}
	return list
}

// Add enters a topic that is about to be asked for.
func (l *Ledger) Add(name string, partitions int32, now check.Event) *Topic {
	t := &Topic{Name: name, asked: now, known: check.Never, Created: check.Never,
		DeleteSent: check.Never, Deleted: check.Never, Partitions: partitions, PartitionsMax: partitions}
	l.Topics = append(l.Topics, t)
	return t
}

// Confirm enters that a topic was seen with an id; it returns what is wrong.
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

// Named finds the latest topic that may have a name, or nil.
func (l *Ledger) Named(name string) *Topic {
	for _, t := range slices.Backward(l.Topics) {
		if t.Name == name && !t.Rejected {
			return t
		}
	}
	return nil
}

// ListedTopic is a topic as an answer showed it.
type ListedTopic struct {
	Name       string
	ID         kafka.TopicID
	Partitions int32
}

// Compare holds an answer that lists all topics against the ledger. It returns
// the first thing that cannot be. Where shards were behind others, a topic that was only seen may
// be missing: who answers need not be the one that showed it.
func (l *Ledger) Compare(all []ListedTopic, called, returned check.Event, behind bool) string {
	present, now := map[*Topic]bool{}, returned
	if l.MayBeStale {
		called, returned = 0, check.Never // whoever answered may have heard of nothing yet
	}
	for i := range all {
		s := &all[i]
		if s.Name == kafka.ConsumerOffsetsTopic || s.Name == kafka.TransactionStateTopic ||
			slices.ContainsFunc(l.ignored, func(match func(string) bool) bool { return match(s.Name) }) {
			continue // who looks for a coordinator has the one made; others look after theirs
		}
		t := l.ByID[s.ID]
		if t == nil {
			t = l.Named(s.Name)
		}
		if t == nil || t.Name != s.Name {
			return fmt.Sprintf("topic %s exists, but no client created it", s.Name)
		}
		if wrong := l.Confirm(t, s.ID, min(returned, now)); wrong != "" {
			return wrong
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
		if behind {
			since = t.Created
		}
		if !present[t] && since < called && t.DeleteSent > returned {
			return fmt.Sprintf("topic %s is missing, but no client deleted it", t.Name)
		}
	}
	return ""
}

// Setting finds or makes a topic's setting.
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

// Overrides reports whether a setting may have been another than the default.
func (t *Topic) Overrides(name string) bool {
	return slices.ContainsFunc(t.Settings, func(s *Setting) bool { return s.Name == name })
}

// RetainsNothing reports whether retention is to delete all of a topic's records, those of
// the active segment, too.
func (t *Topic) RetainsNothing() bool { return t.Setting(config.RetentionBytes).Value == "0" }

// Set enters that a setting has a value for sure; "" is the default.
func (s *Setting) Set(value string, now check.Event) { s.Value, s.Since = value, now }

// Allows reports whether a setting may have a value in an answer to a request
// that was sent at an event.
func (s *Setting) Allows(value string, called check.Event) bool {
	return called < s.Since || s.MayBeReset || value == s.Value || slices.Contains(s.Possible, value)
}

// Permanent finds a topic that nobody deletes, or nil.
func (l *Ledger) Permanent() *Topic {
	for _, t := range l.Usable() {
		if !t.Temporary && t.DeleteSent == check.Never {
			return t
		}
	}
	return nil
}

// BeginChange enters that a setting may get a value at any time, or lose its own. Undo
// takes it out again, once the outcome is known.
func (s *Setting) BeginChange(value string) (undo func()) {
	loose, maybe := s.MayBeReset, len(s.Possible)
	if value == "" {
		s.MayBeReset = true
	} else {
		s.Possible = append(s.Possible, value)
	}
	return func() { s.MayBeReset, s.Possible = loose, s.Possible[:maybe] }
}
