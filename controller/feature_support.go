package controller

import (
	"errors"
	"fmt"
	"iter"
	"slices"

	"odradek/core/kafka"
	"odradek/core/metadata/record"
)

// CheckFeatures returns an error that names each finalized feature level that this version does not
// support, and the remedy. A node must not serve such a cluster, because a level can change the
// meaning of records that the node is able to read.
func CheckFeatures(levels iter.Seq2[string, int16]) error {
	var errs []error
	features := append(ClusterFeatures(), record.Feature{Name: "kraft.version", Max: 1})
	for name, level := range levels {
		supported := rangeOf(features, name)
		if level <= supported.Max {
			continue
		}
		has := fmt.Sprintf("supports only levels %d to %d", supported.Min, supported.Max)
		if supported.Max == 0 {
			has = "does not have that feature"
		}
		remedy := "run a newer Odradek or Apache Kafka on this node"
		if name != MetadataVersionFeature {
			remedy += fmt.Sprintf(", or lower the level with `odradek features downgrade %s=%d --yes`",
				name, supported.Max)
		}
		errs = append(errs, fmt.Errorf("the cluster has %s=%d, but this version of Odradek %s; %s",
			name, level, has, remedy))
	}
	return errors.Join(errs...)
}

// unsupportedLevel returns, as NAME=LEVEL, a finalized level that keeps a node with the given
// features out of the cluster, or "" if there is none.
func (v View) unsupportedLevel(features []record.Feature) string {
	// Check only the features that Odradek knows. Metadata from Apache Kafka may have others.
	for _, feature := range ClusterFeatures() {
		level, finalized := v.Image.Feature(feature.Name)
		supported := rangeOf(features, feature.Name)
		known := supported.Min <= level && level <= supported.Max
		// Admit a node that lacks level 1 of share.version or streams.version, since it still preserves
		// the records of share and streams groups. This allows a downgrade. It also lets such a node
		// restart during a rolling upgrade if Apache Kafka had already enabled those features.
		if finalized && !known && (level > 1 || !isGroupFeature(feature.Name)) {
			return fmt.Sprintf("%s=%d", feature.Name, level)
		}
	}
	return ""
}

func (v View) excludesRelease03() bool {
	metadata, _ := v.Image.Feature(MetadataVersionFeature)
	share, _ := v.Image.Feature(ShareVersionFeature)
	return metadata > metadataVersion03 || share > 1
}

// CheckNewVoter returns an error, with its code for AddRaftVoter, if a node cannot be a voter.
// Unlike a broker, a controller can register without support for the cluster's feature levels.
//
// reported holds the features in the node's ApiVersions response, if any. Its registration is
// checked too, because Odradek 0.3 reports the features of its ID's last broker registration.
func (v View) CheckNewVoter(id kafka.BrokerID, reported []record.Feature) (kafka.ErrorCode, error) {
	if code, err := v.checkTieringVoter(id); err != nil {
		return code, err
	}
	level := ""
	if c := v.controllerOnly(id); c != nil {
		level = v.unsupportedLevel(c.Features)
	} else if b := v.Image.Broker(id); b != nil && b.Fenced && v.excludesRelease03() {
		return kafka.ErrRequestTimedOut, fmt.Errorf(
			"node %d has not registered yet, or is a fenced broker; retry when it has started", id)
	}
	if level == "" && len(reported) > 0 {
		level = v.unsupportedLevel(reported)
	}
	if level != "" {
		return kafka.ErrInvalidRequest, fmt.Errorf(
			"the cluster has %s, which node %d does not support; upgrade the node first", level, id)
	}
	return kafka.None, nil
}

// controllerOnly returns a node's controller registration if that may be its latest. If Odradek 0.4
// or Apache Kafka wrote it, it does not name the fenced broker registration that it replaces.
func (v View) controllerOnly(id kafka.BrokerID) *record.RegisterControllerRecord {
	c, b := v.Image.Controller(id), v.Image.Broker(id)
	if c == nil || b == nil || isFormerBroker(v.Image, id) {
		return c
	}
	if b.Fenced && !registeredByKafka(c.Features) {
		return c
	}
	return nil
}

// unsupportedReason returns a message that names a registered node without support for a feature
// level, or "" if all nodes support it. Controllers that are not voters are ignored, because the
// registration of a removed controller stays until UnregisterController deletes it.
func (v View) unsupportedReason(feature string, level int16) string {
	if !v.Layers().Clustered() {
		return ""
	}
	for b := range v.Image.Brokers() {
		if !hasBrokerRole(v.Image, b.ID) {
			continue
		}
		if supported := rangeOf(b.Features, feature); level < supported.Min || level > supported.Max {
			return onlySupports("Broker", b.ID, supported)
		}
	}
	for c := range v.Image.Controllers() {
		if v.controllerOnly(c.ControllerID) == nil || !v.isVoter(c.ControllerID) {
			continue
		}
		if supported := rangeOf(c.Features, feature); level < supported.Min || level > supported.Max {
			return onlySupports("Controller", c.ControllerID, supported)
		}
	}
	return ""
}

// rangeOf returns the supported levels of the named feature. If features lacks it, Min and Max are
// 0.
func rangeOf(features []record.Feature, name string) record.Feature {
	for _, f := range features {
		if f.Name == name {
			return f
		}
	}
	return record.Feature{Name: name}
}

func onlySupports(role string, id kafka.BrokerID, supported record.Feature) string {
	if supported.Max == 0 {
		return fmt.Sprintf("%s %d does not support this feature.", role, id)
	}
	return fmt.Sprintf("%s %d only supports versions %d-%d", role, id, supported.Min, supported.Max)
}

// isVoter reports whether a node is a voter, according to the metadata log in a dynamic quorum and
// otherwise the configuration.
func (v View) isVoter(id kafka.BrokerID) bool { return slices.Contains(v.voters(), id) }

func (v View) voters() (ids []kafka.BrokerID) {
	if quorum := v.Image.Quorum(); quorum.KRaftVersion > 0 {
		for _, voter := range quorum.Voters {
			ids = append(ids, voter.ID)
		}
		return ids
	}
	for _, voter := range v.Layers().Voters() {
		ids = append(ids, voter.ID)
	}
	return ids
}
