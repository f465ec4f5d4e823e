package client

import (
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// hasNotLeaderError reports whether a response contains NOT_LEADER_OR_FOLLOWER for any partition.
func hasNotLeaderError(response kmsg.Response) bool {
	switch r := response.(type) {
	case *kmsg.ProduceResponse:
		for i := range r.Topics {
			for j := range r.Topics[i].Partitions {
				if isNotLeader(r.Topics[i].Partitions[j].ErrorCode) {
					return true
				}
			}
		}
	case *kmsg.FetchResponse:
		for i := range r.Topics {
			for j := range r.Topics[i].Partitions {
				if isNotLeader(r.Topics[i].Partitions[j].ErrorCode) {
					return true
				}
			}
		}
	case *kmsg.ListOffsetsResponse:
		for i := range r.Topics {
			for j := range r.Topics[i].Partitions {
				if isNotLeader(r.Topics[i].Partitions[j].ErrorCode) {
					return true
				}
			}
		}
	case *kmsg.DeleteRecordsResponse:
		for i := range r.Topics {
			for j := range r.Topics[i].Partitions {
				if isNotLeader(r.Topics[i].Partitions[j].ErrorCode) {
					return true
				}
			}
		}
	case *kmsg.OffsetForLeaderEpochResponse:
		for i := range r.Topics {
			for j := range r.Topics[i].Partitions {
				if isNotLeader(r.Topics[i].Partitions[j].ErrorCode) {
					return true
				}
			}
		}
	case *kmsg.ShareFetchResponse:
		for i := range r.Topics {
			for j := range r.Topics[i].Partitions {
				if p := &r.Topics[i].Partitions[j]; isNotLeader(p.ErrorCode) ||
					isNotLeader(p.AcknowledgeErrorCode) {
					return true
				}
			}
		}
	}
	return false
}

func isNotLeader(code int16) bool { return kafka.ErrorCode(code) == kafka.ErrNotLeaderOrFollower }

// Refresh makes the client fetch metadata before it next looks for a broker.
func (c *Client) Refresh() { c.outdated = true }
