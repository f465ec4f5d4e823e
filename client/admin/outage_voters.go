package admin

import (
	"context"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/protocol/wiretag"
)

// voters returns the voters' controller addresses by node ID, or nothing if they are unknown.
func (c *outageCheck) voters(ctx context.Context, broker kmsg.Requestor) map[int32]string {
	configured := c.staticVoters(ctx, broker) // first, because Apache Kafka blocks on the next one
	request := describeQuorumRequest()
	request.UnknownTags.Set(wiretag.LocalView, []byte{})
	response, err := request.RequestWith(ctx, broker)
	if err != nil || len(response.Nodes) == 0 {
		return configured
	}
	voters := map[int32]string{}
	for _, node := range response.Nodes {
		for _, at := range slices.Backward(node.Listeners) {
			voters[node.NodeID] = net.JoinHostPort(at.Host, fmt.Sprint(at.Port))
		}
	}
	return voters
}

// staticVoters reads controller.quorum.voters, which is all that other brokers can report.
func (c *outageCheck) staticVoters(ctx context.Context, broker kmsg.Requestor) map[int32]string {
	request := kmsg.NewPtrDescribeConfigsRequest()
	for id := range c.brokers { // the broker rejects the IDs that are not its own
		request.Resources = append(request.Resources, kmsg.DescribeConfigsRequestResource{
			ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: fmt.Sprint(id),
			ConfigNames: []string{"controller.quorum.voters"}})
	}
	response, err := request.RequestWith(ctx, broker)
	if err != nil {
		return nil
	}
	voters := map[int32]string{}
	for _, resource := range response.Resources {
		if len(resource.Configs) != 1 || resource.Configs[0].Value == nil {
			continue
		}
		for voter := range strings.SplitSeq(*resource.Configs[0].Value, ",") {
			number, address, _ := strings.Cut(strings.TrimSpace(voter), "@")
			if id, err := strconv.ParseInt(number, 10, 32); err == nil {
				voters[int32(id)] = address
			}
		}
	}
	return voters
}

// unreachable names the nodes that do not respond. For a node that is not a listed broker, it can
// only check that the controller listener accepts connections, since it has no credentials for it.
func (c *outageCheck) unreachable(ctx context.Context, nodes map[int32]string) []string {
	names := make([]string, len(nodes))
	var dials sync.WaitGroup
	for i, id := range slices.Sorted(maps.Keys(nodes)) {
		if address, isBroker := c.brokers[id]; isBroker {
			if c.states[address] == OutageUnknown {
				names[i] = fmt.Sprintf("%d (%s)", id, address)
			}
			continue
		}
		dials.Go(func() {
			dialer := net.Dialer{Timeout: outageResponseTimeout}
			if conn, err := dialer.DialContext(ctx, "tcp", nodes[id]); err == nil {
				conn.Close()
			} else {
				names[i] = fmt.Sprintf("%d (%s)", id, nodes[id])
			}
		})
	}
	dials.Wait()
	return slices.DeleteFunc(names, func(name string) bool { return name == "" })
}
