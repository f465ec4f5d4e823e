package apprun

import (
	"cmp"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/sim/apprun/bridge"
)

// between returns the inputs in [first, last]. A nil partition has none.
func (p *inputPartition) between(first, last int64) []*input {
	if p == nil || first < 0 {
		return nil
	}
	start := p.before(first)
	return p.inputs[start:max(start, p.before(last+1))]
}

func (k *tracker) shareFetched(x *bridge.Exchange) {
	k.fetched(x, false)
	for _, topic := range x.Response.(*kmsg.ShareFetchResponse).Topics {
		for _, entry := range topic.Partitions {
			p := k.inputPartition(x.TopicName("", topic.TopicID), entry.Partition)
			for _, r := range entry.AcquiredRecords {
				for _, in := range p.between(r.FirstOffset, r.LastOffset) {
					k.usage(p.topic).grouped = true
					in.deliveries = r.DeliveryCount
				}
			}
		}
	}
}

func (k *tracker) shareFetch(x *bridge.Exchange, r *kmsg.ShareFetchRequest) {
	for _, topic := range r.Topics {
		for _, entry := range topic.Partitions {
			p := k.inputPartition(x.TopicName("", topic.TopicID), entry.Partition)
			for _, b := range entry.AcknowledgementBatches {
				k.acknowledge(x, p, b.FirstOffset, b.LastOffset, b.AcknowledgeTypes)
			}
		}
	}
}

func (k *tracker) shareAcknowledge(x *bridge.Exchange, r *kmsg.ShareAcknowledgeRequest) {
	for _, topic := range r.Topics {
		for _, entry := range topic.Partitions {
			p := k.inputPartition(x.TopicName("", topic.TopicID), entry.Partition)
			for _, b := range entry.AcknowledgementBatches {
				k.acknowledge(x, p, b.FirstOffset, b.LastOffset, b.AcknowledgeTypes)
			}
		}
	}
}

// acknowledgements names the types of a share group's acknowledgements. Source: KIP-932, KIP-1222.
var acknowledgements = map[int8]string{1: "accept", 2: "release", 3: "reject", 4: "renew"}

// acknowledge adds a step to the records in [first, last]. types has one entry for all of them, or
// one for each.
func (k *tracker) acknowledge(x *bridge.Exchange, p *inputPartition, first, last int64,
	types []int8) {
	if len(types) == 0 {
		return
	}
	for _, in := range p.between(first, last) {
		position := min(max(in.offset-first, 0), int64(len(types)-1))
		kind := acknowledgements[types[position]]
		in.add(k.newStep(x, "sends an acknowledgement to "+kind+" it"))
		if kind == "release" {
			in.releasedIn = in.deliveries
		}
		if kind != "accept" && kind != "reject" {
			continue
		}
		in.acknowledged = true
		x.OnResponse(func() {
			if !in.committed && acknowledgementsSucceeded(x.Response) {
				in.committed = true
				k.progressAt = k.cluster.Now()
			}
		})
	}
}

func acknowledgementsSucceeded(response kmsg.Response) bool {
	var code int16
	switch r := response.(type) {
	case *kmsg.ShareFetchResponse:
		code = r.ErrorCode
		for _, topic := range r.Topics {
			for _, p := range topic.Partitions {
				code = cmp.Or(code, p.AcknowledgeErrorCode)
			}
		}
	case *kmsg.ShareAcknowledgeResponse:
		code = r.ErrorCode
		for _, topic := range r.Topics {
			for _, p := range topic.Partitions {
				code = cmp.Or(code, p.ErrorCode)
			}
		}
	}
	return code == 0
}
