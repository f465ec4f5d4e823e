package transactions

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/authorize"
	"odradek/broker/internal/session"
	"odradek/core/kafka"
	"odradek/core/remote"
	"odradek/core/task"
)

// InitProducerId (key 22) assigns an idempotent producer a new ID with epoch 0. For a transactional
// producer, the coordinator assigns the ID and the epoch.
//
// IDs come from blocks that are committed to the metadata log before use, so no ID is reused after
// a crash.
//
// Version 3 adds the current producer ID and epoch, which are used only with a transactional ID
// (KIP-360). Version 4 adds the PRODUCER_FENCED error.
func (h *Handler) initProducerID(t *task.Task, q *session.Request,
	body *kmsg.InitProducerIDRequest) kmsg.Response {
	response := kmsg.NewPtrInitProducerIDResponse()
	response.ProducerID = int64(kafka.NoProducerID)
	response.ProducerEpoch = int16(kafka.NoProducerEpoch)
	if (body.ProducerID == -1) != (body.ProducerEpoch == -1) ||
		body.TransactionalID != nil && *body.TransactionalID == "" {
		response.ErrorCode = int16(kafka.ErrInvalidRequest)
		return response
	}
	if body.TransactionalID != nil {
		result := h.sendToCoordinator(t, q.Client(), *body.TransactionalID, body,
			completionTimeout).(*kmsg.InitProducerIDResponse)
		if body.Version < 4 {
			result.ErrorCode = legacyErrorCode(result.ErrorCode)
		}
		return result
	}
	id, code := h.takeProducerID(t)
	if code != kafka.None {
		response.ErrorCode = int16(kafka.ErrCoordinatorNotAvailable)
		return response
	}
	response.ProducerID, response.ProducerEpoch = int64(id), 0
	return response
}

// producerIDs is a shard's range of unused producer IDs, [next, end).
type producerIDs struct{ next, end kafka.ProducerID }

// takeProducerID returns an unused producer ID.
func (h *Handler) takeProducerID(t *task.Task) (kafka.ProducerID, kafka.ErrorCode) {
	if h.Image.NextProducerID()-h.producerIDs.next >= remote.StaleProducerIDs &&
		h.Image.TieredTopicCount() > 0 {
		h.producerIDs = producerIDs{} // after a restore, the lost cluster's producers may have these IDs
	}
	for h.producerIDs.next == h.producerIDs.end {
		if code := h.refillProducerIDs(t); code != kafka.None {
			return kafka.NoProducerID, code
		}
	}
	h.producerIDs.next++
	return h.producerIDs.next - 1, kafka.None
}

// refill is a request for a block of IDs. code is valid once done is notified.
type refill struct {
	code kafka.ErrorCode
	done task.Signal
}

// refillProducerIDs allocates a new block of IDs when the shard has none left. Concurrent calls
// share one request to the controller.
func (h *Handler) refillProducerIDs(t *task.Task) kafka.ErrorCode {
	if r := h.refill; r != nil {
		_ = r.done.Wait(t, kafka.Never, "a block of producer IDs") // cannot fail without a deadline
		return r.code
	}
	r := &refill{}
	h.refill = r
	defer func() {
		h.refill = nil
		r.done.Broadcast()
	}()
	var block producerIDs
	block, r.code = h.allocateProducerIDs(t)
	if r.code == kafka.None {
		h.producerIDs = block
	}
	return r.code
}

// allocateProducerIDs requests a block of producer IDs from the controller.
func (h *Handler) allocateProducerIDs(t *task.Task) (producerIDs, kafka.ErrorCode) {
	q := kmsg.NewPtrAllocateProducerIDsRequest()
	q.BrokerID = int32(h.Node.NodeID)
	if self := h.Image.Broker(h.Node.NodeID); self != nil {
		q.BrokerEpoch = int64(self.Epoch)
	}
	reply := h.cluster.SendToController(t, authorize.Self(), q)
	response, ok := reply.(*kmsg.AllocateProducerIDsResponse)
	if !ok {
		return producerIDs{}, kafka.ErrCoordinatorNotAvailable // the node is stopping
	}
	first := kafka.ProducerID(response.ProducerIDStart)
	return producerIDs{first, first + kafka.ProducerID(response.ProducerIDLen)},
		kafka.ErrorCode(response.ErrorCode)
}
