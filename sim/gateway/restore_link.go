package gateway

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim/client"
)

// This file connects `odradek remote restore` to a simulated cluster.

// RestoreLink is a restore.Cluster. Each request has its own connection, so successive ones can see
// the metadata of different brokers.
type RestoreLink struct {
	client.Options
	// Address returns the address of a broker, or of any broker for kafka.NoBroker.
	Address func(kafka.BrokerID) env.Address
	// BeforeSend, unless nil, is called when the connection is ready for a request.
	BeforeSend func(kmsg.Request)
}

// Request implements restore.Cluster.
func (l RestoreLink) Request(
	t *task.Task, to kafka.BrokerID, q kmsg.Request,
) (kmsg.Response, error) {
	conn, err := client.Dial(t, l.Options, l.Address(to), t.Now().Plus(client.DialTimeout))
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	_, versions := conn.Call(t, kmsg.NewPtrApiVersionsRequest())
	if versions == nil {
		return nil, client.ErrGone
	}
	for _, api := range versions.(*kmsg.ApiVersionsResponse).ApiKeys {
		if api.ApiKey == q.Key() {
			q.SetVersion(min(api.MaxVersion, q.MaxVersion()))
		}
	}
	if l.BeforeSend != nil {
		l.BeforeSend(q)
	}
	_, response := conn.Call(t, q)
	if response == nil {
		return nil, client.ErrGone
	}
	return response, nil
}
