package controller

import (
	"math"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/record"
)

// producerIDBlock is the number of producer IDs that a broker gets at once, as in Kafka. Most
// producers then need no write to the metadata log.
const producerIDBlock = 1000

// AllocateProducerIDs handles an AllocateProducerIds request, version 0, by giving a broker the
// next block of producer IDs. The block is usable once the record is committed. IDs that are unused
// when the broker stops are never reissued. The errors are STALE_BROKER_EPOCH for an unregistered
// broker or an old epoch, and UNKNOWN_SERVER_ERROR once all 2^63 IDs are allocated. Source:
// KIP-730.
func AllocateProducerIDs(v View, _ *kafka.Caller,
	request *kmsg.AllocateProducerIDsRequest) ([]record.Record, *kmsg.AllocateProducerIDsResponse) {
	response := request.ResponseKind().(*kmsg.AllocateProducerIDsResponse)
	broker := v.Image.Broker(kafka.BrokerID(request.BrokerID))
	first := v.nextProducerID()
	code := kafka.None
	switch {
	case broker == nil || broker.Epoch != kafka.BrokerEpoch(request.BrokerEpoch):
		code = kafka.ErrStaleBrokerEpoch
	case first > math.MaxInt64-producerIDBlock:
		code = kafka.ErrUnknownServerError
	}
	if code != kafka.None {
		response.ErrorCode = int16(code)
		return nil, response
	}
	response.ProducerIDStart, response.ProducerIDLen = int64(first), producerIDBlock
	return []record.Record{&record.ProducerIDsRecord{BrokerID: broker.ID,
		BrokerEpoch: broker.Epoch, NextProducerID: first + producerIDBlock}}, response
}

// nextProducerID returns the start of the next block. A new cluster with a store may replace a lost
// one whose producers still run, and serves clients before a restore skips their IDs. Its first
// block therefore depends on the clock: with equal IDs, new batches would be dropped as duplicates.
func (v View) nextProducerID() kafka.ProducerID {
	if next := v.Image.NextProducerID(); next > 0 {
		return next
	}
	if !v.Layers().Remote().Enabled {
		return 0
	}
	const blocks = producerIDRange / 4 / producerIDBlock
	return kafka.ProducerID(uint64(v.Wall)%blocks) * producerIDBlock
}
