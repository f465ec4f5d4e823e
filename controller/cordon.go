package controller

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
)

// A broker reports the directories in its cordoned.log.dirs with each heartbeat, and the controller
// records them in the registration. Only that broker knows the paths of its directories, so it
// validates a new value before it forwards the request. Source: KIP-1066.
//
// As in Kafka, a reassignment that lists a broker whose online directories are all cordoned is
// rejected, even if it has the replica already. The moves of the healer, balance and drain are
// exempt.

// TracksCordons reports whether the metadata records the cordoned directories of each broker.
func TracksCordons(img *image.Image) bool {
	level, _ := img.Feature(MetadataVersionFeature)
	return level >= cordonsFrom
}

// isCordoned reports whether a broker has no directory that accepts new replicas.
func (v View) isCordoned(b *image.Broker) bool {
	if b.ID == v.NodeID && v.Static != nil && !v.Layers().Clustered() { // it sends no heartbeats
		cordons := v.Layers().Cordons()
		return len(cordons) > 0 && !slices.Contains(cordons, false)
	}
	return len(b.LogDirs) > 0 && !slices.ContainsFunc(b.LogDirs,
		func(dir record.UUID) bool { return !slices.Contains(b.CordonedLogDirs, dir) })
}

// CheckCordonRequest validates the directories that a client sets or appends to a broker's
// cordoned.log.dirs. It runs on the node that received the request. Any node but that broker
// accepts only directories that are cordoned already, so that a stopped broker can be uncordoned.
func (v View) CheckCordonRequest(broker, value string) (code int16, message *string) {
	if broker == strconv.Itoa(int(v.NodeID)) && v.Layers().Roles().Broker {
		if err := v.Layers().CheckCordonedDirs(value); err != nil {
			return faultf(kafka.ErrInvalidRequest, "%v", err).fields()
		}
		return 0, nil
	}
	current := v.dynamicCordons(broker)
	if added := withoutAll(cordonItems(value), cordonItems(current)); len(added) > 0 {
		return faultf(kafka.ErrInvalidConfig, "When updating %s via controllers,  the new value must be"+
			" a subset of the current configuration value.", config.CordonedLogDirs).fields()
	}
	return 0, nil
}

func cordonItems(value string) (items []string) {
	for item := range strings.SplitSeq(value, ",") {
		if item = strings.TrimSpace(item); item != "" {
			items = append(items, item)
		}
	}
	return items
}

// checkCordon applies the rules for cordoned.log.dirs that do not depend on a broker's directories.
func (a *alteration) checkCordon(change *record.ConfigRecord) *fault {
	if change.Name != config.CordonedLogDirs {
		return nil
	}
	if a.resource.Name == "" {
		return faultf(kafka.ErrInvalidRequest, "Cannot update these configs at default cluster level,"+
			" broker id must be specified: [%s]", change.Name)
	}
	if err := config.CheckCordonWildcard(*change.Value); err != nil {
		return faultf(kafka.ErrInvalidRequest, "%v", err)
	}
	if !TracksCordons(a.view.Image) {
		return faultf(kafka.ErrInvalidConfig, "The %s configuration value cannot be set because it"+
			" requires metadata.version >= 4.3-IV0", change.Name)
	}
	return nil
}

// CheckOwnCordons returns an error if this broker's dynamic cordoned.log.dirs names a directory
// that has left log.dirs. If a mount point has changed, its disk is no longer cordoned.
func (v View) CheckOwnCordons() error {
	value := v.dynamicCordons(strconv.Itoa(int(v.NodeID)))
	if !v.Layers().Roles().Broker || v.Layers().CheckCordonedDirs(value) == nil {
		return nil
	}
	return fmt.Errorf("%s=%s names a directory that is not in %s, which has no effect; change it,"+
		" or run `odradek configs alter broker %d --unset %[1]s`", config.CordonedLogDirs, value,
		config.LogDirs, v.NodeID)
}

func (v View) dynamicCordons(broker string) string {
	value, _ := v.Image.Config(image.Resource{Type: record.BrokerResource, Name: broker}).
		Get(config.CordonedLogDirs)
	return value
}
