package admin

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// DescribeTopology returns the processor graph of a streams group (KIP-1331).
func DescribeTopology(
	ctx context.Context, client *kgo.Client, g *Group,
) (*kmsg.StreamsGroupDescribeResponseGroupTopologyDescription, error) {
	if g.Type != "Streams" {
		return nil, fmt.Errorf("it is a %s group, and only streams groups have a topology",
			strings.ToLower(g.Type))
	}
	request := kmsg.StreamsGroupDescribeRequest{Groups: []string{g.Name},
		IncludeTopologyDescription: true}
	response, err := request.RequestWith(ctx, client.Broker(int(g.Coordinator.NodeID)))
	switch {
	case err != nil:
		return nil, err
	case len(response.Groups) != 1:
		return nil, ErrMissingResult
	}
	const statusError = 2
	switch d := &response.Groups[0]; {
	case d.ErrorCode != 0:
		return nil, kerr.ErrorForCode(d.ErrorCode)
	case d.TopologyDescription != nil:
		return d.TopologyDescription, nil
	case response.Version < 1:
		return nil, errors.New("the coordinator does not support topology descriptions")
	case d.TopologyDescriptionStatus == statusError:
		return nil, errors.New("the coordinator cannot read the description; see its log")
	}
	return nil, errors.New("the coordinator has no description: a running member must send it," +
		" which requires Kafka Streams 4.4 or later")
}
