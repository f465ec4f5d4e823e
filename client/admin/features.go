package admin

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Names of the features that need special handling.
const (
	MetadataVersion = "metadata.version"
	KRaftVersion    = "kraft.version"
)

// Feature is the finalized level of a feature and the inclusive range that a broker supports.
type Feature struct{ Level, Min, Max int16 }

// DescribeFeatures returns the features of one broker by name.
func DescribeFeatures(ctx context.Context, broker kmsg.Requestor) (map[string]Feature, error) {
	const op = "describe the feature levels"
	q := kmsg.NewPtrApiVersionsRequest()
	q.ClientSoftwareName, q.ClientSoftwareVersion = "odradek", "1"
	response, err := q.RequestWith(ctx, broker)
	if err != nil {
		return nil, wrap(op, err)
	}
	features := map[string]Feature{}
	for _, f := range response.SupportedFeatures {
		features[f.Name] = Feature{Min: f.MinVersion, Max: f.MaxVersion}
	}
	for _, finalized := range response.FinalizedFeatures {
		f := features[finalized.Name]
		f.Level = finalized.MaxVersionLevel
		features[finalized.Name] = f
	}
	return features, ResponseError(op, response.ErrorCode, nil)
}

// FeatureUpdate is a change of feature levels.
type FeatureUpdate struct {
	Levels map[string]int16
	// Downgrade permits lower levels, provided that no metadata is lost.
	Downgrade    bool
	ValidateOnly bool
}

// Apply sends the update to the controller.
func (u FeatureUpdate) Apply(ctx context.Context, client kmsg.Requestor) error {
	const op, upgrade, safeDowngrade = "update the feature levels", 1, 2
	q := kmsg.NewPtrUpdateFeaturesRequest()
	q.ValidateOnly = u.ValidateOnly
	for _, name := range slices.Sorted(maps.Keys(u.Levels)) {
		update := kmsg.UpdateFeaturesRequestFeatureUpdate{Feature: name,
			MaxVersionLevel: u.Levels[name], UpgradeType: upgrade}
		if u.Downgrade {
			update.UpgradeType = safeDowngrade
		}
		q.FeatureUpdates = append(q.FeatureUpdates, update)
	}
	response, err := q.RequestWith(ctx, client)
	if err != nil {
		return wrap(op, err)
	}
	for _, r := range response.Results { // before version 2, each feature has its own result
		if r.ErrorCode != 0 {
			return ResponseError("update "+r.Feature, r.ErrorCode, r.ErrorMessage)
		}
	}
	return ResponseError(op, response.ErrorCode, response.ErrorMessage)
}

// metadataVersions holds Kafka's names for the levels of metadata.version.
var metadataVersions = [...]string{7: "3.3-IV3", "3.4-IV0", "3.5-IV0", "3.5-IV1", "3.5-IV2",
	"3.6-IV0", "3.6-IV1", "3.6-IV2", "3.7-IV0", "3.7-IV1", "3.7-IV2", "3.7-IV3", "3.7-IV4", "3.8-IV0",
	"3.9-IV0", "4.0-IV0", "4.0-IV1", "4.0-IV2", "4.0-IV3", "4.1-IV0", "4.1-IV1", "4.2-IV0", "4.2-IV1",
	"4.3-IV0", "4.4-IV0", "4.4-IV1", "4.4-IV2"}

// LevelName returns the name of a feature level, such as 3.9-IV0, or "" if it has none.
func LevelName(feature string, level int16) string {
	if feature != MetadataVersion || level < 0 || int(level) >= len(metadataVersions) {
		return ""
	}
	return metadataVersions[level]
}

// ParseLevel parses a number or a level name. A release such as 4.0 means its highest level.
func ParseLevel(feature, text string) (level int16, ok bool) {
	if n, err := strconv.ParseUint(text, 10, 15); err == nil {
		return int16(n), true
	}
	for level = int16(len(metadataVersions)); level > 0; level-- {
		name := LevelName(feature, level)
		if name != "" && (strings.EqualFold(name, text) || strings.HasPrefix(name, text+"-")) {
			return level, true
		}
	}
	return 0, false
}
