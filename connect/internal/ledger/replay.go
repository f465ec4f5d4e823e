package ledger

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"

	"odradek/client/gateway"
)

// Digest identifies the key, value and headers of a record. Its timestamp is usually the time of
// sending, so it is left out.
type Digest uint64

// DigestOf returns the digest of a record.
func DigestOf(r gateway.Record) Digest {
	hash := sha256.New()
	add := func(field []byte) {
		length := int64(len(field))
		if field == nil {
			length = -1
		}
		hash.Write(binary.AppendVarint(nil, length))
		hash.Write(field)
	}
	add(r.Key)
	add(r.Value)
	for _, h := range r.Headers {
		add([]byte(h.Key))
		add(h.Value)
	}
	return Digest(binary.BigEndian.Uint64(hash.Sum(nil)))
}

// survivors is a multiset of records. The zero value is empty.
type survivors struct {
	topics map[string][]map[Digest]int32 // the count of equal records, by partition
	count  int
}

// add returns false if the set is full.
func (s *survivors) add(p gateway.TopicPartition, r gateway.Record) bool {
	if s.count == survivorsMax {
		return false
	}
	if s.topics == nil {
		s.topics = map[string][]map[Digest]int32{}
	}
	for len(s.topics[p.Topic]) <= int(p.Partition) {
		s.topics[p.Topic] = append(s.topics[p.Topic], map[Digest]int32{})
	}
	s.topics[p.Topic][p.Partition][DigestOf(r)]++
	s.count++
	return true
}

// take removes a record from a partition, or from any if it is negative.
func (s *survivors) take(p gateway.TopicPartition, d Digest) bool {
	for partition, records := range s.topics[p.Topic] {
		if (p.Partition >= 0 && int(p.Partition) != partition) || records[d] == 0 {
			continue
		}
		records[d]--
		if records[d] == 0 {
			delete(records, d)
		}
		s.count--
		return true
	}
	return false
}

func (s *survivors) clone() survivors {
	c := survivors{topics: map[string][]map[Digest]int32{}, count: s.count}
	for _, topic := range sortedKeys(s.topics) {
		for _, records := range s.topics[topic] {
			c.topics[topic] = append(c.topics[topic], maps.Clone(records))
		}
	}
	return c
}

// Replay is what a source must return when it is opened with Ledger.Offsets.
type Replay struct {
	ledger    *Ledger
	cause     string // how the restored parts disagree
	survivors survivors
	// The commits since the position had these record counts and last records by topic, and these
	// offset keys. New records can make up the counts, but not the last records.
	committed map[string]int64
	last      map[string]Digest
	advanced  map[string]bool
	// namesakes has the suspects of each topic that has replaced a lost one.
	namesakes map[string][]Digest
}

// Trial returns a replay with which to verify the source before it writes, or nil if the source
// continues from its stored offsets without survivors.
func (l *Ledger) Trial() *Replay {
	if l.replay == nil {
		return nil
	}
	return &Replay{ledger: l, cause: l.replay.cause, survivors: l.replay.survivors.clone(),
		committed: maps.Clone(l.replay.committed), last: maps.Clone(l.replay.last),
		advanced: maps.Clone(l.replay.advanced), namesakes: l.replay.namesakes}
}

// Record accounts for a record of the source. Its partition is negative if the source chose none.
func (r *Replay) Record(to gateway.TopicPartition, record gateway.Record) error {
	r.committed[to.Topic]--
	if r.committed[to.Topic] <= 0 {
		delete(r.committed, to.Topic)
	}
	d := DigestOf(record)
	if slices.Contains(r.namesakes[to.Topic], d) {
		return r.ledger.halt("topic %s was created again and already has the source's records, as if "+
			"the source ran before the restore; delete the topic and restart the connector, or else",
			to.Topic)
	}
	if r.last[to.Topic] == d {
		delete(r.last, to.Topic)
	}
	_, err := r.ledger.match(&r.survivors, to, d)
	return err
}

// Offset accounts for an offset of the source.
func (r *Replay) Offset(key []byte) { delete(r.advanced, string(key)) }

// Remaining falls whenever the source returns something that was expected, and is 0 at the end.
func (r *Replay) Remaining() int64 {
	remaining := int64(r.survivors.count + len(r.last) + len(r.advanced))
	for _, topic := range sortedKeys(r.committed) {
		remaining += r.committed[topic]
	}
	return remaining
}

// Failure returns the halt for a source that does not return the remainder.
func (r *Replay) Failure() error {
	var problem string
	switch {
	case len(r.committed) > 0:
		topic := sortedKeys(r.committed)[0]
		problem = fmt.Sprintf("no longer has %d of its records for topic %s", r.committed[topic], topic)
	case len(r.last) > 0:
		problem = "does not repeat its last record for topic " + sortedKeys(r.last)[0]
	case len(r.advanced) > 0:
		problem = "no longer reads " + sortedKeys(r.advanced)[0]
	default:
		problem = fmt.Sprintf("does not repeat %d of the restored records exactly", r.survivors.count)
	}
	return r.ledger.halt("%s, and the source %s; if it was only unavailable, restart the "+
		"connector, or else", r.cause, problem)
}

// Watches reports whether the records of a topic must be passed to Survived.
func (l *Ledger) Watches(topic string) bool {
	return l.Repairing() || len(l.position.Outputs[topic].Suspects) > 0
}

// Survived reports whether a topic already has a record, which must then not be sent.
func (l *Ledger) Survived(to gateway.TopicPartition, record gateway.Record) (bool, error) {
	if l.replay == nil {
		return l.match(new(survivors), to, DigestOf(record))
	}
	return l.match(&l.replay.survivors, to, DigestOf(record))
}

func (l *Ledger) match(s *survivors, to gateway.TopicPartition, d Digest) (bool, error) {
	if s.take(to, d) {
		return true, nil
	}
	if slices.Contains(l.position.Outputs[to.Topic].Suspects, d) {
		return false, l.halt("topic %s already has the source's next record, so the offsets that "+
			"were committed with it seem to be lost;", to.Topic)
	}
	return false, nil
}
