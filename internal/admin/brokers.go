package admin

import (
	"context"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// RegisteredBrokers includes fenced brokers, where the cluster can list them.
func RegisteredBrokers(ctx context.Context, broker kmsg.Requestor) (all kadm.BrokerDetails) {
	q := kmsg.NewPtrDescribeClusterRequest()
	q.IncludeFencedBrokers = true
	if response, err := q.RequestWith(ctx, broker); err == nil {
		for _, b := range response.Brokers {
			all = append(all, kadm.BrokerDetail{NodeID: b.NodeID, Host: b.Host, Port: b.Port})
		}
	}
	return all
}
