package gateway

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/gateway"
	"odradek/client/gateway/calls"
)

// ConfirmTopics asks all reachable brokers for the named topics, or without names for those of
// ListTopics. It returns those that exist, in any order, each with its highest partition count.
// The production gateway has no such call.
func (g *Gateway) ConfirmTopics(names []string) (topics []gateway.Topic, err error) {
	if len(names) == 0 {
		topics, err = g.ListTopics()
	} else {
		topics, err = g.DescribeTopics(names)
	}
	if err != nil {
		return nil, err
	}
	topics = slices.DeleteFunc(topics, func(t gateway.Topic) bool { return t.Partitions == 0 })
	request := calls.MetadataRequest(names)
	if len(names) == 0 {
		request.Topics = nil
	}
	first, err := g.calls.Transport.Send(nil, request)
	if err != nil {
		return nil, err
	}
	for _, broker := range first.(*kmsg.MetadataResponse).Brokers {
		response, err := g.calls.Transport.Send(&broker, request)
		if err != nil {
			continue // it may be down
		}
		for _, t := range response.(*kmsg.MetadataResponse).Topics {
			if len(t.Partitions) > 0 && (!t.IsInternal || len(names) > 0) {
				topics = append(topics, gateway.Topic{
					Name: calls.Text(t.Topic), ID: t.TopicID, Partitions: int32(len(t.Partitions)),
				})
			}
		}
	}
	slices.SortStableFunc(topics, func(a, b gateway.Topic) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(b.Partitions, a.Partitions))
	})
	return slices.CompactFunc(topics, func(a, b gateway.Topic) bool { return a.Name == b.Name }), nil
}
