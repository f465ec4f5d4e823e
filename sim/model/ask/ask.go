package ask

import (
	"fmt"

	"odradek/core/wire"
	"odradek/sim/chance"
	"odradek/sim/model"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Asker draws requests about what a state has.
type Asker struct {
	draw  *chance.Stream
	state *model.Kafka
}

// Request draws a request of an API, in a version that is served. It has the fields of that version
// alone.
func Request(draw *chance.Stream, state *model.Kafka, api *wire.API) kmsg.Request {
	a := &Asker{draw: draw, state: state}
	request := a.request(api)
	if state.Broker.Apache {
		a.forApache(request)
	}
	return asSent(request)
}

// asSent is a request as a broker gets it: without what its version does not have.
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

// dropTags takes the fields from a Fetch that kmsg would write as tags into versions that do not
// know them.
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

func (a *Asker) request(api *wire.API) kmsg.Request {
	draw := a.draw
	version := api.ServedFrom + int16(draw.Below(uint64(api.Max-api.ServedFrom)+1))
	request := a.sensible(api.Key, version)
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
		onceEach(join)
	}
	if quotas, ok := request.(*kmsg.AlterClientQuotasRequest); ok {
		quotas.ValidateOnly = true // an odd one may be for the default user, and throttle everybody
	}
	if users, ok := request.(*kmsg.AlterUserSCRAMCredentialsRequest); ok {
		for i, u := range users.Upsertions {
			if u.Name != "" && !a.state.Owns(u.Name) { // other examiners would see that user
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

// sensible draws a request that a library would send; nil if there is no function for the API.
func (a *Asker) sensible(key, version int16) kmsg.Request {
	for _, part := range []func(key, version int16) kmsg.Request{a.topics, a.records,
		a.groups} {
		if request := part(key, version); request != nil {
			request.SetVersion(version)
			return request
		}
	}
	return nil
}

// oneOf draws an element of a list that is not empty.
func oneOf[T any](draw *chance.Stream, list []T) T { return list[draw.Below(uint64(len(list)))] }
