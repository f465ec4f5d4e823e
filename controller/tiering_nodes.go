package controller

import (
	"errors"
	"fmt"
	"slices"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/record"
)

// Odradek and Apache Kafka cannot read each other's remote records, but mark a tiered topic with
// the same setting. The registrations tell the two apart. Odradek enables tiering only if every
// broker and voter has registered TieringFeature, and then admits no node without it. If there are
// tiered topics and a node runs Kafka, they are therefore Kafka's. The controller then admits only
// Kafka nodes, so that the last such registration is never replaced.

// TieringFeature is registered by a cluster node that has an object store. It is never finalized.
const TieringFeature = OwnFeaturePrefix + "tiered.storage"

// The errors of a registration response, which has no message for a broker.
const (
	errNoStore     = kafka.ErrInvalidConfig
	errKafkaTiered = kafka.ErrPolicyViolation
)

// CheckTiering returns an error if this node must not start because it cannot read the tiered
// topics. The image must be current.
func (v View) CheckTiering() error {
	switch {
	case !v.HasTieredTopics():
		return nil
	case v.hasKafkaNode():
		return v.TieringRejection(errKafkaTiered)
	case !v.Layers().Remote().Enabled:
		return v.TieringRejection(errNoStore)
	}
	return nil
}

// TieringRejection returns the cause and remedy for the error code of a registration, or nil if the
// code does not concern tiered storage. The image may be outdated.
func (v View) TieringRejection(code kafka.ErrorCode) error {
	if code != errNoStore && code != errKafkaTiered {
		return nil
	}
	topics := "the cluster has tiered topics"
	for topic := range v.Image.Topics() {
		if v.IsTiered(topic.Name) {
			topics += ", such as " + topic.Name
			break
		}
	}
	if code == errKafkaTiered {
		return errors.New(topics + ", and Odradek cannot read the remote records of Apache Kafka;" +
			" start Kafka again, copy the records that you need to other topics, and then set " +
			config.RemoteStorageEnable + "=false and " + config.RemoteLogDeleteOnDisable + "=true")
	}
	return errors.New(topics + ", but this node has no object store; set " +
		config.RemoteStorageURL + " to the cluster's store, and do not set " +
		config.RemoteSystemEnable + "=false. If a standalone node had no such setting, put back" +
		` its store, which is its first log directory plus "-remote"`)
}

// checkTieringVoter returns an error if the tiered topics prevent a node from becoming a voter.
func (v View) checkTieringVoter(id kafka.BrokerID) (kafka.ErrorCode, error) {
	supported, registered := v.supportsTiering(id)
	if !v.HasTieredTopics() || v.hasKafkaNode() || supported {
		return kafka.None, nil
	}
	code := kafka.ErrInvalidRequest
	if !registered { // it may be starting, so a retry can succeed
		code = kafka.ErrRequestTimedOut
	}
	return code, fmt.Errorf("the cluster has tiered topics, but node %d has not registered an object"+
		" store; start it with %s", id, config.RemoteStorageURL)
}

// admitToTiered returns the error for a registration with the given features.
func (v View) admitToTiered(features []record.Feature) kafka.ErrorCode {
	switch {
	case !v.HasTieredTopics():
	case v.hasKafkaNode():
		if !registeredByKafka(features) {
			return errKafkaTiered
		}
	case rangeOf(features, TieringFeature).Max == 0:
		return errNoStore
	}
	return kafka.None
}

// checkNodesSupportTiering returns an error that names a node which prevents tiering. A standalone
// node is prevented only by Kafka brokers that remain in its metadata.
func (v View) checkNodesSupportTiering() *fault {
	clustered := v.Layers().Clustered()
	for _, id := range v.members() {
		supported, _ := v.supportsTiering(id)
		problem := ""
		switch {
		case RunsKafka(v.Image, id):
			problem = "runs Apache Kafka. Replace it with Odradek"
		case clustered && !supported:
			problem = "has not registered an object store. Start it with " + config.RemoteStorageURL
		default:
			continue
		}
		return faultf(kafka.ErrInvalidConfig, "Cannot enable tiered storage: node %d %s, or remove it"+
			" from the cluster.", id, problem)
	}
	return nil
}

// members returns the brokers, including fenced ones, followed by a cluster's voters.
func (v View) members() (ids []kafka.BrokerID) {
	for b := range v.Image.Brokers() {
		if hasBrokerRole(v.Image, b.ID) {
			ids = append(ids, b.ID)
		}
	}
	if v.Layers().Clustered() {
		ids = append(ids, v.voters()...)
	}
	return ids
}

func (v View) hasKafkaNode() bool {
	return slices.ContainsFunc(v.members(),
		func(id kafka.BrokerID) bool { return RunsKafka(v.Image, id) })
}

// supportsTiering reports whether a node's latest registration has TieringFeature.
func (v View) supportsTiering(id kafka.BrokerID) (supported, registered bool) {
	features, registered := latestFeatures(v.Image, id)
	return rangeOf(features, TieringFeature).Max > 0, registered
}
