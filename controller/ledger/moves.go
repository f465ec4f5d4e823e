package ledger

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/placement"
)

// Move is a move of one replica that the healer has started. The entry outlasts the move until the
// healer notices its end; see IsRunning.
type Move struct {
	Partition kafka.TopicPartition `json:"-"`
	// Source gives up the replica, and Target receives it. They are equal for a move between
	// directories, which is not a reassignment. Source is NoBroker if the partition gains a replica.
	Source kafka.BrokerID `json:"source"`
	Target kafka.BrokerID `json:"target"`
	// Dir is the ID of the target's directory, or zero if the target chooses one.
	Dir record.UUID `json:"dir,omitzero"`
	// From has the partition's replicas before the move.
	From   []kafka.BrokerID `json:"from"`
	Reason placement.Reason `json:"reason"`
	Detail string           `json:"detail"`
}

// IsLocal reports whether the move is between the directories of one broker.
func (m *Move) IsLocal() bool { return m.Source == m.Target }

// IsAddition reports whether the move raises the replication factor.
func (m *Move) IsAddition() bool { return m.Source == kafka.NoBroker }

// IsRunning reports whether the move is in flight in an image.
func (m *Move) IsRunning(img *image.Image) bool {
	p := img.Partition(m.Partition)
	switch {
	case p == nil:
		return false
	case m.IsLocal():
		return slices.Contains(p.Replicas, m.Target) && p.Directory(m.Target) != m.Dir
	case m.IsAddition():
		return slices.Equal(p.AddingReplicas, []kafka.BrokerID{m.Target}) && len(p.RemovingReplicas) == 0
	}
	return slices.Equal(p.AddingReplicas, []kafka.BrokerID{m.Target}) &&
		slices.Equal(p.RemovingReplicas, []kafka.BrokerID{m.Source})
}

// Put returns the record that adds the move.
func (m *Move) Put() record.Record {
	encoded, _ := json.Marshal(m) // cannot fail for this type
	return put(movesID, partitionKey(m.Partition), new(string(encoded)))
}

// DeleteMove returns the record that removes a partition's move.
func DeleteMove(id kafka.TopicPartition) record.Record {
	return put(movesID, partitionKey(id), nil)
}

// MoveOf returns a partition's move.
func MoveOf(img *image.Image, id kafka.TopicPartition) (m Move, ok bool) {
	value, ok := entries(img, movesID).Get(partitionKey(id))
	m.Partition = id
	ok = ok && json.Unmarshal([]byte(value), &m) == nil
	return m, ok
}

// Moves returns all moves.
func Moves(img *image.Image) (all []Move) {
	for _, entry := range entries(img, movesID).Entries() {
		if m, ok := MoveOf(img, parsePartitionKey(entry.Name)); ok {
			all = append(all, m)
		}
	}
	return all
}

// MovesChanged reports whether the moves are among the changed resources.
func MovesChanged(changed []image.Resource) bool {
	return slices.Contains(changed, image.BrokerResource(movesID))
}

func partitionKey(id kafka.TopicPartition) string {
	return id.Topic.String() + ":" + strconv.Itoa(int(id.Partition))
}

// parsePartitionKey ignores errors, because a lookup of the result does not find a malformed key.
func parsePartitionKey(key string) kafka.TopicPartition {
	topic, partition, _ := strings.Cut(key, ":")
	id, _ := kafka.ParseTopicID(topic)
	number, _ := strconv.ParseInt(partition, 10, 32)
	return kafka.TopicPartition{Topic: id, Partition: kafka.Partition(number)}
}
