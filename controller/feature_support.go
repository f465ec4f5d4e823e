package controller

import (
	"fmt"
	"slices"

	"odradek/core/kafka"
	"odradek/core/metadata/record"
)

// unsupportedReason returns a message that names a registered node without support for a feature
// level, or "" if all nodes support it. Controllers that are not voters are ignored, because the
// registration of a removed controller is never deleted.
func (v View) unsupportedReason(feature string, level int16) string {
	if !v.Layers().Clustered() {
		return ""
	}
	for b := range v.Image.Brokers() {
		if supported := rangeOf(b.Features, feature); level < supported.Min || level > supported.Max {
			return onlySupports("Broker", b.ID, supported)
		}
	}
	for c := range v.Image.Controllers() {
		if v.Image.Broker(c.ControllerID) != nil || !v.isVoter(c.ControllerID) {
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
