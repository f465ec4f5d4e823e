package lineage

import (
	"slices"

	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
)

// DiscardISR changes a partition for a fork of the metadata, which may lack any number of ISR
// changes. Every replica that is not lost becomes a last candidate, so that unclean recovery waits
// for all of them and elects the most complete log.
//
// If only lost replicas are known to be complete, they remain candidates too. An operator must then
// accept the loss of their records.
//
// The partition stays unchanged if there are no two logs to compare, or if a broker cannot report
// its log.
func DiscardISR(p *record.PartitionRecord, img *image.Image, lost []kafka.BrokerID) {
	survives := func(id kafka.BrokerID) bool {
		return img.Broker(id) != nil && !slices.Contains(lost, id)
	}
	complete := slices.Concat(p.ISR, p.ELR, p.LastKnownELR)
	losesRecords := !slices.ContainsFunc(complete, survives)
	var candidates []kafka.BrokerID
	for _, id := range p.Replicas {
		if survives(id) && !reportsLogs(img.Broker(id)) {
			return
		}
		if survives(id) || (losesRecords && slices.Contains(complete, id)) {
			candidates = append(candidates, id)
		}
	}
	if len(candidates) < 2 || !slices.ContainsFunc(candidates, survives) {
		return
	}
	p.Leader = kafka.NoBroker
	p.ISR = []kafka.BrokerID{}
	p.ELR = nil
	p.LastKnownELR = candidates
}

func reportsLogs(b *image.Broker) bool {
	return slices.ContainsFunc(b.Features,
		func(f record.Feature) bool { return f.Name == controller.RecoveryFeature })
}
