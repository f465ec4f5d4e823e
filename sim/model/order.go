package model

import (
	"reflect"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Per-partition responses share one shape: Topics, each with a name or ID and numbered Partitions.
// Kafka keeps them in hash tables, so their order is unspecified.

// resultFor returns a partition's entry in a response. If the response or the entry is missing, it
// returns a default entry and false.
func resultFor[P any](seen kmsg.Response, topic string, id kafka.TopicID, partition int32) (p *P,
	ok bool) {
	return nthResultFor[P](seen, topic, id, partition, 0)
}

// nthResultFor is like resultFor, for a response that may list the partition several times. before
// is the number of the partition's entries to skip.
func nthResultFor[P any](seen kmsg.Response, topic string, id kafka.TopicID, partition int32,
	before int) (p *P, ok bool) {
	p = new(P)
	any(p).(interface{ Default() }).Default()
	if seen == nil || reflect.ValueOf(seen).IsNil() {
		return p, false
	}
	topics := reflect.ValueOf(seen).Elem().FieldByName("Topics")
	for i := range topics.Len() {
		if nameOf(topics.Index(i)) != (topicKey{topic, id}) {
			continue
		}
		partitions := topics.Index(i).FieldByName("Partitions")
		for j := range partitions.Len() {
			one := partitions.Index(j)
			if one.FieldByName("Partition").Int() != int64(partition) {
				continue
			}
			if before == 0 {
				return one.Addr().Interface().(*P), true
			}
			before--
		}
	}
	return p, false
}

// occurrences counts how often each partition has appeared in a request so far. Some APIs return
// one result per occurrence.
type occurrences map[partitionKey]int

type partitionKey struct {
	topicKey
	partition int32
}

// count records an occurrence and returns the number of earlier ones.
func (m occurrences) count(topic string, id kafka.TopicID, partition int32) int {
	one := partitionKey{topicKey{topic, id}, partition}
	m[one]++
	return m[one] - 1
}

// topicKey is a topic's name or ID, whichever the message has.
type topicKey struct {
	name string
	id   kafka.TopicID
}

func nameOf(topic reflect.Value) topicKey {
	key := topicKey{name: topic.FieldByName("Topic").String()}
	if id := topic.FieldByName("TopicID"); id.IsValid() {
		key.id = kafka.TopicID(id.Interface().([16]byte))
	}
	return key
}

// sortLikeObserved puts the expected topics and partitions in the observed order. Unobserved
// entries go last.
func sortLikeObserved(expected, seen kmsg.Response) {
	if seen == nil {
		return
	}
	to := reflect.ValueOf(expected).Elem().FieldByName("Topics")
	from := reflect.ValueOf(seen).Elem().FieldByName("Topics")
	sortAs(to, from, func(v reflect.Value) any { return nameOf(v) })
	for i := range min(to.Len(), from.Len()) {
		sortAs(to.Index(i).FieldByName("Partitions"), from.Index(i).FieldByName("Partitions"),
			func(v reflect.Value) any { return v.FieldByName("Partition").Int() })
	}
}

// sortAs puts a list in the order of another, matching elements by key.
func sortAs(expected, seen reflect.Value, key func(reflect.Value) any) {
	rest := make([]reflect.Value, expected.Len())
	for i := range rest {
		rest[i] = reflect.New(expected.Type().Elem()).Elem()
		rest[i].Set(expected.Index(i))
	}
	at := 0
	take := func(i int) {
		expected.Index(at).Set(rest[i])
		rest = append(rest[:i:i], rest[i+1:]...)
		at++
	}
	for i := range seen.Len() {
		for j := range rest {
			if key(rest[j]) == key(seen.Index(i)) {
				take(j)
				break
			}
		}
	}
	for len(rest) > 0 {
		take(0)
	}
}
