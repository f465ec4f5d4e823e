package controller

import (
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/protocol/healing"
)

// EarlierNode is a node whose latest registration is from Odradek 0.6 or earlier. The node may have
// been upgraded since.
type EarlierNode struct {
	ID        kafka.BrokerID
	Endpoints []record.Endpoint
	// IsBroker is false for a dedicated controller, which is never Fenced.
	IsBroker, Fenced bool
}

// IsEarlierRelease reports whether features are those of a cluster node of Odradek 0.6 or earlier.
// A standalone node lacks kraft.version.
func IsEarlierRelease(features []record.Feature) bool {
	return rangeOf(features, healing.Feature).Max < healing.GrowthLevel &&
		rangeOf(features, "kraft.version").Max > 0 && !registeredByKafka(features)
}

// EarlierNodes returns the brokers and dedicated controllers that an earlier release has
// registered, except the node self.
func EarlierNodes(img *image.Image, self kafka.BrokerID) (nodes []EarlierNode) {
	for b := range img.Brokers() {
		if b.ID != self && IsEarlierRelease(b.Features) && !isFormerBroker(img, b.ID) {
			nodes = append(nodes, EarlierNode{ID: b.ID, Endpoints: b.Endpoints, IsBroker: true,
				Fenced: b.Fenced})
		}
	}
	for c := range img.Controllers() {
		id := c.ControllerID
		isLatest := img.Broker(id) == nil || isFormerBroker(img, id)
		if id != self && IsEarlierRelease(c.Features) && isLatest {
			nodes = append(nodes, EarlierNode{ID: id, Endpoints: c.Endpoints})
		}
	}
	return nodes
}
