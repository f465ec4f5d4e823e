package controller

import (
	"fmt"
	"slices"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/record"
)

// whoLacks says which node of a cluster does not know a level of a feature, by its registration;
// "" if all do. A controller counts only while it votes, as nothing unregisters one.
func (v View) whoLacks(feature string, level int16) string {
	if !v.Layers().Clustered() {
		return ""
	}
	for b := range v.Image.Brokers() {
		if known := rangeOf(b.Features, feature); level < known.Min || level > known.Max {
			return onlySupports("Broker", b.ID, known)
		}
	}
	for c := range v.Image.Controllers() {
		if v.Image.Broker(c.ControllerID) != nil || !v.votes(c.ControllerID) {
			continue
		}
		if known := rangeOf(c.Features, feature); level < known.Min || level > known.Max {
			return onlySupports("Controller", c.ControllerID, known)
		}
	}
	return ""
}

// rangeOf is what a node knows of a feature: level 0 alone, if it does not name it.
func rangeOf(features []record.Feature, name string) record.Feature {
	for _, f := range features {
		if f.Name == name {
			return f
		}
	}
	return record.Feature{Name: name}
}

func onlySupports(role string, id kafka.BrokerID, known record.Feature) string {
	if known.Max == 0 {
		return fmt.Sprintf("%s %d does not support this feature.", role, id)
	}
	return fmt.Sprintf("%s %d only supports versions %d-%d", role, id, known.Min, known.Max)
}

// votes reports whether a node is a voter: by the metadata log, or where that does not say, by the
// settings.
func (v View) votes(id kafka.BrokerID) bool {
	if quorum := v.Image.Quorum(); quorum.KRaftVersion > 0 {
		return slices.ContainsFunc(quorum.Voters, func(n record.VoterNode) bool { return n.ID == id })
	}
	return slices.ContainsFunc(v.Layers().Voters(), func(n config.Voter) bool { return n.ID == id })
}
