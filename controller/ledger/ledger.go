package ledger

import (
	"slices"
	"strings"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/protocol/healing/healingconfig"
)

// The brokers whose configs hold the ledger.
const (
	defaultsID   kafka.BrokerID = -100
	movesID      kafka.BrokerID = -101
	absencesID   kafka.BrokerID = -102
	firstMarksID kafka.BrokerID = -200
	firstDebtsID kafka.BrokerID = -500
)

const defaultModeKey = "default.mode"

// Has reports whether a resource is part of the ledger, and so holds no settings.
func Has(r image.Resource) bool {
	return r.Type == record.BrokerResource && strings.HasPrefix(r.Name, "-")
}

// Bootstrap returns the records that make repair the default mode, if the cluster is new.
func Bootstrap(img *image.Image) []record.Record {
	if img.BrokerCount() > 0 || img.TopicCount() > 0 || repairsByDefault(img) {
		return nil
	}
	return []record.Record{put(defaultsID, defaultModeKey, new(healingconfig.Repair))}
}

// NoMovesFeature is registered by a node whose static mode is off or plan. The active controller
// may have another properties file, and would not know that.
const NoMovesFeature = "odradek.healing.no.moves"

// DefaultMode returns the mode that applies unless healingconfig.Mode is set.
func DefaultMode(img *image.Image) string {
	if repairsByDefault(img) && !isRestricted(img) {
		return healingconfig.Repair
	}
	return healingconfig.Plan
}

func repairsByDefault(img *image.Image) bool {
	mode, _ := entries(img, defaultsID).Get(defaultModeKey)
	return mode == healingconfig.Repair
}

// isRestricted reports whether a node's properties, or a dynamic setting of Confluent's balancer,
// forbid moves.
func isRestricted(img *image.Image) bool {
	forbids := func(f record.Feature) bool { return f.Name == NoMovesFeature }
	for b := range img.Brokers() {
		if slices.ContainsFunc(b.Features, forbids) {
			return true
		}
	}
	for c := range img.Controllers() {
		if slices.ContainsFunc(c.Features, forbids) {
			return true
		}
	}
	restriction := healingconfig.ForeignRestriction(func(name string) string {
		value, _ := img.Config(image.ClusterResource()).Get(name)
		return value
	})
	return restriction != ""
}

func entries(img *image.Image, id kafka.BrokerID) *image.Config {
	return img.Config(image.BrokerResource(id))
}

// put returns the record that sets an entry, or deletes it if value is nil.
func put(id kafka.BrokerID, key string, value *string) record.Record {
	return &record.ConfigRecord{ResourceType: record.BrokerResource,
		ResourceName: image.BrokerResource(id).Name, Name: key, Value: value}
}
