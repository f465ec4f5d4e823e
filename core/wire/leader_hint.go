package wire

import (
	"math/bits"

	"odradek/core/kafka"
)

// CurrentLeader identifies a partition's leader, which saves a Metadata request for a client that
// contacted the wrong broker (KIP-951).
type CurrentLeader struct {
	// LeaderID is kafka.NoBroker if there is no hint.
	LeaderID kafka.BrokerID
	// LeaderEpoch is the leader's epoch.
	LeaderEpoch kafka.LeaderEpoch
}

// noLeader returns an unset hint, which is not encoded.
func noLeader() CurrentLeader { return CurrentLeader{kafka.NoBroker, kafka.NoLeaderEpoch} }

// currentLeaderBytes is the encoded size of a CurrentLeader: leader ID, epoch and empty tags.
const currentLeaderBytes = 4 + 4 + 1

// appendTo appends the hint as a tagged field.
//
//	tag:uvarint size:uvarint leader_id:int32 leader_epoch:int32 tags
func (c CurrentLeader) appendTo(dst []byte, tag byte) []byte {
	dst = append(dst, tag, currentLeaderBytes)
	dst = appendInt32(dst, int32(c.LeaderID))
	dst = appendInt32(dst, int32(c.LeaderEpoch))
	return append(dst, 0)
}

// NodeEndpoint is the address of a broker named in a CurrentLeader.
type NodeEndpoint struct {
	NodeID kafka.BrokerID
	Host   string
	Port   int32
	// Rack is empty for a broker without one.
	Rack string
}

// appendEndpointTags appends the tags that end a Produce or Fetch response: the endpoints, if there
// are any and the version supports them.
//
//	count:uvarint [ 0:uvarint size:uvarint array of
//	                (node_id:int32 host:text port:int32 rack:nullable text tags) ]
func appendEndpointTags(dst []byte, supported bool, endpoints []NodeEndpoint) []byte {
	if !supported || len(endpoints) == 0 {
		return append(dst, 0)
	}
	size := uvarintBytes(uint32(len(endpoints) + 1))
	for i := range endpoints {
		size += endpoints[i].bytes()
	}
	dst = append(dst, 1, 0)
	dst = appendUvarint(dst, uint32(size))
	dst = appendLength(dst, true, len(endpoints))
	for i := range endpoints {
		e := &endpoints[i]
		dst = appendInt32(dst, int32(e.NodeID))
		dst = appendText(dst, true, e.Host)
		dst = appendInt32(dst, e.Port)
		dst = appendTextOrNull(dst, true, e.Rack)
		dst = append(dst, 0)
	}
	return dst
}

// bytes returns the endpoint's encoded size.
func (e *NodeEndpoint) bytes() int {
	rack := 1
	if e.Rack != "" {
		rack = uvarintBytes(uint32(len(e.Rack)+1)) + len(e.Rack)
	}
	return 4 + uvarintBytes(uint32(len(e.Host)+1)) + len(e.Host) + 4 + rack + 1
}

// uvarintBytes returns the number of bytes that appendUvarint writes for value.
func uvarintBytes(value uint32) int { return (bits.Len32(value|1) + 6) / 7 }
