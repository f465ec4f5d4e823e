package controller

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/record"
	"odradek/core/order"
)

// UnregisterBroker handles an UnregisterBroker request, version 0, which removes a permanently lost
// broker. The broker leaves every ISR, except where it is the last member, and its partitions get
// another leader from the ISR, or none. A standalone node needs no elections: any other broker that
// it knows is left over from an Apache Kafka log directory, and leads nothing.
//
// The errors are BROKER_ID_NOT_REGISTERED for an unknown broker, and INVALID_REQUEST for the active
// controller while it has the broker role. Source: KIP-631.
func UnregisterBroker(v View, _ *kafka.Caller,
	request *kmsg.UnregisterBrokerRequest) ([]record.Record, *kmsg.UnregisterBrokerResponse) {
	response := request.ResponseKind().(*kmsg.UnregisterBrokerResponse)
	id := kafka.BrokerID(request.BrokerID)
	broker := v.Image.Broker(id)
	var problem *fault
	switch {
	case broker == nil:
		problem = faultf(kafka.ErrBrokerIDNotRegistered,
			"Broker ID %d is not currently registered", request.BrokerID)
	case id == v.NodeID && v.Layers().Roles().Broker:
		problem = faultf(kafka.ErrInvalidRequest,
			"Broker %d cannot be unregistered: it is the node handling this request", request.BrokerID)
	}
	response.ErrorCode, response.ErrorMessage = problem.fields()
	if problem != nil {
		return nil, response
	}
	unregister := &record.UnregisterBrokerRecord{BrokerID: id, BrokerEpoch: broker.Epoch}
	if v.Layers().Clustered() {
		records := append(v.leaveAll(id), unregister)
		return append(records, v.with(records).SettleEligible()...), response
	}
	var records []record.Record
	for topic := range v.Image.Topics() {
		for p, partition := range topic.Partitions() {
			if rest := order.Without(partition.ISR, id); len(rest) > 0 && len(rest) < len(partition.ISR) {
				change := record.NewPartitionChange(topic.ID, kafka.Partition(p))
				change.ISR = rest
				records = append(records, change)
			}
		}
	}
	return append(records, unregister), response
}
