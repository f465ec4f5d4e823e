package remote

import (
	"encoding/binary"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/protocol/wiretag"
)

// Adoption is a tagged field of a topic in CreateTopics. It creates the topic for a claimed
// directory, whose manifests the leaders adopt before they serve.
type Adoption struct {
	ID kafka.TopicID
	// LeaderEpoch is the first epoch of every partition, and exceeds those in the manifests.
	LeaderEpoch kafka.LeaderEpoch
	// ProducerIDFloor is the largest ID that a producer of the lost cluster may have.
	ProducerIDFloor kafka.ProducerID
}

// StaleProducerIDs is how far an Adoption raises the next producer ID above its floor. Brokers
// discard a block of IDs that is this far behind.
const StaleProducerIDs = 1 << 24

// Write adds the field to a topic.
func (a Adoption) Write(topic *kmsg.CreateTopicsRequestTopic) {
	value := binary.BigEndian.AppendUint32(a.ID[:], uint32(a.LeaderEpoch))
	value = binary.BigEndian.AppendUint64(value, uint64(a.ProducerIDFloor))
	topic.UnknownTags.Set(wiretag.Adoption, value)
}

// ReadAdoption returns a topic's field. A malformed one is present, and has the zero value.
func ReadAdoption(topic *kmsg.CreateTopicsRequestTopic) (a Adoption, present bool) {
	value, present := wiretag.Read(&topic.UnknownTags, wiretag.Adoption)
	if len(value) != 28 {
		return a, present
	}
	return Adoption{kafka.TopicID(value), kafka.LeaderEpoch(binary.BigEndian.Uint32(value[16:])),
		kafka.ProducerID(binary.BigEndian.Uint64(value[20:]))}, true
}

// WriteStoredKeys adds SCRAM's StoredKey and ServerKey to an upsertion, in place of those that its
// salted password yields. That password must be random, in case the field is ignored.
func WriteStoredKeys(u *kmsg.AlterUserSCRAMCredentialsRequestUpsertion, stored, server []byte) {
	u.UnknownTags.Set(wiretag.StoredKeys, slices.Concat(stored, server))
}

// ReadStoredKeys returns the keys of WriteStoredKeys. The caller must check their lengths.
func ReadStoredKeys(u *kmsg.AlterUserSCRAMCredentialsRequestUpsertion) (
	stored, server []byte, present bool) {
	value, present := wiretag.Read(&u.UnknownTags, wiretag.StoredKeys)
	return slices.Clone(value[:len(value)/2]), slices.Clone(value[len(value)/2:]), present
}

// WriteWitnesses adds IDs to the tagged fields of a DescribeCluster request or response. The
// request has the witnesses of an Owner. The response has those that are topics of the cluster, and
// the IDs of its log directories.
func WriteWitnesses(tags *kmsg.Tags, ids []ID) {
	var value []byte
	for _, id := range ids {
		value = append(value, id[:]...)
	}
	tags.Set(wiretag.Witnesses, value)
}

// ReadWitnesses returns the IDs of WriteWitnesses.
func ReadWitnesses(tags *kmsg.Tags) (ids []ID, present bool) {
	value, present := wiretag.Read(tags, wiretag.Witnesses)
	for ; len(value) >= len(ID{}); value = value[len(ID{}):] {
		ids = append(ids, ID(value))
	}
	return ids, present
}
