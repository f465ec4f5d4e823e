package controller

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/remote"
)

// A restore from an object store needs three things that Kafka's API lacks, and requests them in
// tagged fields: a topic with a given ID, SCRAM credentials with given keys, and the IDs that show
// whether this cluster owns the store. See docs/operate/restore.md.
//
// The restore itself runs in the CLI, which needs access to the store, so it can resume without any
// state in the controller. A validate-only request shows it whether the controller knows the tags.

const (
	// restoredEpochMax leaves a restored partition half of all leader epochs.
	restoredEpochMax = 1 << 30
	// producerIDRange is the number of producer IDs of one quorum generation. A restore must stay
	// within it, because the next producer ID shows which generation has begun.
	producerIDRange = 1 << 42
)

// adoption validates and returns a topic's remote.Adoption, or nil if it has none.
func (c *topicCreation) adoption(topic *kmsg.CreateTopicsRequestTopic,
	overrides *image.Config) (*remote.Adoption, *fault) {
	const code = kafka.ErrInvalidRequest
	a, present := remote.ReadAdoption(topic)
	switch {
	case !present:
		return nil, nil
	case a.ID.IsZero() || a.ID == kafka.MetadataTopicID() || a.ProducerIDFloor < 0 ||
		a.LeaderEpoch < 0 || a.LeaderEpoch > restoredEpochMax:
		return nil, faultf(code, "Invalid topic ID, leader epoch or producer ID of a restored topic.")
	case IsInternal(topic.Topic) || !mayBeStored(topic.Topic, overrides):
		return nil, faultf(code, "Only a state topic or one with %s=true can be restored, unless it is"+
			" internal.", config.RemoteStorageEnable)
	}
	if other := c.sharingDirectory(a.ID); other != "" {
		return nil, faultf(code, "The directory %s in remote storage belongs to topic '%s'.",
			remote.TopicPrefix(a.ID), other)
	}
	return &a, nil
}

// sharingDirectory returns the topic whose directory in remote storage is that of an ID, or "".
func (c *topicCreation) sharingDirectory(id kafka.TopicID) string {
	for topic := range c.view.Image.Topics() {
		if remote.SharesDirectory(topic.ID, id) {
			return topic.Name
		}
	}
	for _, r := range c.records {
		if topic, ok := r.(*record.TopicRecord); ok && remote.SharesDirectory(topic.TopicID, id) {
			return topic.Name
		}
	}
	return ""
}

// adopt changes the records of a new topic so that its partitions start as after an unclean
// election, and skips the IDs of producers that may have outlived their cluster.
func (c *topicCreation) adopt(a *remote.Adoption, records []record.Record) {
	for _, r := range records {
		if p, ok := r.(*record.PartitionRecord); ok {
			p.ISR, p.RecoveryState = []kafka.BrokerID{p.Leader}, record.Recovering
			p.LeaderEpoch = a.LeaderEpoch
		}
	}
	c.nextProducerID = max(c.nextProducerID, c.view.Image.NextProducerID())
	floor, first := a.ProducerIDFloor, c.nextProducerID-c.nextProducerID%producerIDRange
	if floor-first > producerIDRange/4*3 {
		// The ID is of a later generation, or a client made it up. The clock avoids the other IDs.
		floor = first + kafka.ProducerID(c.view.Wall)
	}
	if next := floor + remote.StaleProducerIDs; next > c.nextProducerID {
		c.nextProducerID = next
		c.records = append(c.records, &record.ProducerIDsRecord{BrokerID: kafka.NoBroker,
			BrokerEpoch: -1, NextProducerID: next})
	}
}

// withStoredKeys returns a credential with the keys in the upsertion's tagged field, if it has one.
func withStoredKeys(c *record.UserScramCredentialRecord,
	u *kmsg.AlterUserSCRAMCredentialsRequestUpsertion) (record.Record, *fault) {
	stored, server, present := remote.ReadStoredKeys(u)
	if !present {
		return c, nil
	}
	if len(stored) != len(c.StoredKey) || len(server) != len(c.ServerKey) {
		return nil, faultf(kafka.ErrUnacceptableCredential, "The restored keys have the wrong length")
	}
	c.StoredKey, c.ServerKey = slices.Clone(stored), slices.Clone(server)
	return c, nil
}

// describeWitnesses responds to the tagged field of remote.WriteWitnesses.
func (v View) describeWitnesses(request, response *kmsg.Tags) {
	requested, present := remote.ReadWitnesses(request)
	if !present {
		return
	}
	var known []remote.ID
	add := func(dir record.UUID) {
		if dir.IsAssigned() { // all clusters share the reserved IDs
			known = append(known, remote.ID(dir))
		}
	}
	for _, voter := range v.Image.Quorum().Voters {
		add(voter.DirectoryID)
	}
	for broker := range v.Image.Brokers() {
		for _, dir := range broker.LogDirs {
			add(dir)
		}
	}
	for _, id := range requested {
		if v.Image.TopicByID(kafka.TopicID(id)) != nil {
			known = append(known, id)
		}
	}
	remote.WriteWitnesses(response, known)
}
