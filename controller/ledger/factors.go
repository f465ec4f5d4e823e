package ledger

import (
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
)

// Factor is the origin of a topic's replication factor. It is recorded only if that is below 3.
type Factor string

// The origins.
const (
	// Unrecorded has no entry.
	Unrecorded Factor = ""
	// Chosen is a replication factor that a client has asked for.
	Chosen Factor = "chosen"
	// Default is one that follows the size of the cluster.
	Default Factor = "default"
)

// FactorOf returns the origin of a topic's replication factor.
func FactorOf(img *image.Image, topic kafka.TopicID) Factor {
	value, _ := entries(img, marksID(topic)).Get(factorKey(topic))
	return Factor(value)
}

// Put returns the record that sets a topic's entry, or deletes it for Unrecorded.
func (f Factor) Put(topic kafka.TopicID) record.Record {
	if f == Unrecorded {
		return put(marksID(topic), factorKey(topic), nil)
	}
	return put(marksID(topic), factorKey(topic), new(string(f)))
}

func factorKey(topic kafka.TopicID) string { return "factor:" + topic.String() }
