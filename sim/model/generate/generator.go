package generate

import (
	"fmt"

	"odradek/core/wire"
	"odradek/sim/chance"
	"odradek/sim/model"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Generator generates random requests about the resources in a model state.
type Generator struct {
	draw  *chance.Stream
	state *model.Kafka
}

// Request generates a request for an API in a random supported version. Only that version's fields
// are set.
func Request(draw *chance.Stream, state *model.Kafka, api *wire.API) kmsg.Request {
	a := &Generator{draw: draw, state: state}
	request := a.request(api)
	if state.Broker.Apache {
		a.forApache(request)
	}
	return asSent(request)
}

// asSent encodes and decodes a request, which drops the fields that its version lacks.
func asSent(request kmsg.Request) kmsg.Request {
	if fetch, is := request.(*kmsg.FetchRequest); is {
		dropTags(fetch)
	}
	sent := kmsg.RequestForKey(request.Key())
	sent.SetVersion(request.GetVersion())
	if err := sent.ReadFrom(request.AppendTo(nil)); err != nil {
		panic(fmt.Sprintf("a request that cannot be read: %v", err))
	}
	return sent
}

// dropTags clears the Fetch fields that kmsg would encode as tags even in versions that lack them.
func dropTags(q *kmsg.FetchRequest) {
	if q.Version < 15 {
		q.ReplicaState = kmsg.NewFetchRequestReplicaState()
	}
	for i := range q.Topics {
		for j := range q.Topics[i].Partitions {
			if p := &q.Topics[i].Partitions[j]; q.Version < 18 {
				p.HighWatermark = kmsg.NewFetchRequestTopicPartition().HighWatermark
			}
		}
	}
}

func (a *Generator) request(api *wire.API) kmsg.Request {
	draw := a.draw
	version := api.ServedFrom + int16(draw.Below(uint64(api.Max-api.ServedFrom)+1))
	request := a.typical(api.Key, version)
	if request == nil {
		request = kmsg.RequestForKey(api.Key)
		request.(interface{ Default() }).Default()
		request.SetVersion(version)
		a.makeOdd(request, 1+int(draw.Below(4)))
		return request
	}
	if draw.OneIn(4) {
		a.makeOdd(request, 1+int(draw.Below(2)))
	}
	if join, ok := request.(*kmsg.JoinGroupRequest); ok {
		dedupeProtocols(join)
	}
	if creation, ok := request.(*kmsg.CreateTopicsRequest); ok && hasLargeTopic(creation) {
		creation.ValidateOnly = true // makeOdd may have cleared it
	}
	if quotas, ok := request.(*kmsg.AlterClientQuotasRequest); ok {
		// Only validate: after makeOdd, the request could set the default user's quota and so throttle
		// all clients.
		quotas.ValidateOnly = true
	}
	if users, ok := request.(*kmsg.AlterUserSCRAMCredentialsRequest); ok {
		for i, u := range users.Upsertions {
			// Restore this client's prefix if makeOdd removed it, so that the user does not affect other
			// clients.
			if u.Name != "" && !a.state.Owns(u.Name) {
				users.Upsertions[i].Name = a.state.Prefix + u.Name
			}
		}
	}
	if end, ok := request.(*kmsg.WriteTxnMarkersRequest); ok {
		for i := range end.Markers {
			end.Markers[i].ProducerID = min(end.Markers[i].ProducerID, -1)
		}
	}
	return request
}

// typical generates a request as a client library would send it, or returns nil if the API has no
// generator.
func (a *Generator) typical(key, version int16) kmsg.Request {
	for _, part := range []func(key, version int16) kmsg.Request{a.topics, a.records,
		a.groups} {
		if request := part(key, version); request != nil {
			request.SetVersion(version)
			return request
		}
	}
	return nil
}

// oneOf returns a random element of a non-empty list.
func oneOf[T any](draw *chance.Stream, list []T) T { return list[draw.Below(uint64(len(list)))] }
