package client

import (
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// moved reports whether an answer says of some partition that another broker leads it.
func moved(response kmsg.Response) bool {
	switch r := response.(type) {
	case *kmsg.ProduceResponse:
		for i := range r.Topics {
			for j := range r.Topics[i].Partitions {
				if elsewhere(r.Topics[i].Partitions[j].ErrorCode) {
					return true
				}
			}
		}
	case *kmsg.FetchResponse:
		for i := range r.Topics {
			for j := range r.Topics[i].Partitions {
				if elsewhere(r.Topics[i].Partitions[j].ErrorCode) {
					return true
				}
			}
		}
	case *kmsg.ListOffsetsResponse:
		for i := range r.Topics {
			for j := range r.Topics[i].Partitions {
				if elsewhere(r.Topics[i].Partitions[j].ErrorCode) {
					return true
				}
			}
		}
	case *kmsg.DeleteRecordsResponse:
		for i := range r.Topics {
			for j := range r.Topics[i].Partitions {
				if elsewhere(r.Topics[i].Partitions[j].ErrorCode) {
					return true
				}
			}
		}
	case *kmsg.OffsetForLeaderEpochResponse:
		for i := range r.Topics {
			for j := range r.Topics[i].Partitions {
				if elsewhere(r.Topics[i].Partitions[j].ErrorCode) {
					return true
				}
			}
		}
	case *kmsg.ShareFetchResponse:
		for i := range r.Topics {
			for j := range r.Topics[i].Partitions {
				if p := &r.Topics[i].Partitions[j]; elsewhere(p.ErrorCode) ||
					elsewhere(p.AcknowledgeErrorCode) {
					return true
				}
			}
		}
	}
	return false
}

func elsewhere(code int16) bool { return kafka.ErrorCode(code) == kafka.ErrNotLeaderOrFollower }

// Refresh makes the client fetch metadata before it next looks for a broker.
func (c *Client) Refresh() { c.outdated = true }
