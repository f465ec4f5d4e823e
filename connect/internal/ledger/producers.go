package ledger

import (
	"encoding/hex"
	"slices"

	"odradek/client/gateway"
)

// Producer IDs are unique only within a generation of the cluster: a client that connects to the
// empty cluster before the restore gets an ID that the restored records may have too.

const (
	producersMax = 64
	erasMax      = 8
)

// producer is a producer ID that a task has used.
type producer struct {
	ID         int64 `json:"id"`
	Generation int64 `json:"generation,omitempty"`
}

// era states that a task has written to a topic ID in a generation.
type era struct {
	TopicID    string `json:"id"`
	Generation int64  `json:"generation,omitempty"`
}

// appendRecent returns a list that has item, and at most limit items. It does not modify list.
func appendRecent[T comparable](list []T, item T, limit int) []T {
	if slices.Contains(list, item) {
		return list
	}
	return append(slices.Clone(list[max(len(list)-limit+1, 0):]), item)
}

func (l *Ledger) addProducer(id int64) {
	p := producer{ID: id, Generation: l.generation}
	if !slices.Contains(l.identity.Producers, p) {
		l.identity.Producers = appendRecent(l.identity.Producers, p, producersMax)
		l.put(taskNote, l.identity)
	}
}

// hasProducer reports whether a task has used a producer ID in any generation.
func (i identity) hasProducer(id int64) bool {
	return slices.ContainsFunc(i.Producers, func(p producer) bool { return p.ID == id })
}

// isOwn reports whether the task had a producer ID when the record at an offset was written.
func (l *Ledger) isOwn(id int64, p gateway.TopicPartition, offset int64, eras []era) bool {
	if !l.identity.hasProducer(id) {
		return false
	}
	topic := l.topics[p.Topic]
	origin := topic.Origin(p.Partition, offset)
	var generations []int64
	if origin == topic.ID {
		generations = append(generations, l.generation)
	}
	text := hex.EncodeToString(origin[:])
	for _, e := range eras {
		if e.TopicID == text {
			generations = append(generations, e.Generation)
		}
	}
	return len(generations) == 0 || slices.ContainsFunc(generations, func(generation int64) bool {
		return slices.Contains(l.identity.Producers, producer{ID: id, Generation: generation})
	})
}

// isPeer reports whether a producer ID belongs to another task of the connector.
func (l *Ledger) isPeer(id int64) bool {
	return slices.ContainsFunc(sortedKeys(l.accounts), func(index int) bool {
		return index != l.Task.Index && l.accounts[index].hasProducer(id)
	})
}
