package transactions

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/access"
	"odradek/broker/internal/session"
	"odradek/core/kafka"
	"odradek/core/task"
)

// InitProducerId (key 22) gives an idempotent producer its id and epoch 0, and a transactional one
// what its coordinator says.
//
// Ids come from blocks that are recorded in the metadata log before the first
// of them is given away, so no id is given twice, whatever crashes.
//
// Versions: 3 the producer's present id and epoch, which matter to
// transactional ids only (KIP-360); 4 PRODUCER_FENCED.
func (s *Handler) initProducerID(t *task.Task, q *session.Request,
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
		result := s.sendToCoordinator(t, q.Client(), *body.TransactionalID, body,
			completionTimeout).(*kmsg.InitProducerIDResponse)
		if body.Version < 4 {
			result.ErrorCode = legacyErrorCode(result.ErrorCode)
		}
		return result
	}
	id, code := s.takeProducerID(t)
	if code != kafka.None {
		response.ErrorCode = int16(kafka.ErrCoordinatorNotAvailable)
		return response
	}
	response.ProducerID, response.ProducerEpoch = int64(id), 0
	return response
}

// producerIDs are ids that belong to a shard: [next, end).
type producerIDs struct{ next, end kafka.ProducerID }

// takeProducerID returns an id that nobody has.
func (s *Handler) takeProducerID(t *task.Task) (kafka.ProducerID, kafka.ErrorCode) {
	for s.producerIDs.next == s.producerIDs.end {
		if code := s.refillProducerIDs(t); code != kafka.None {
			return kafka.NoProducerID, code
		}
	}
	s.producerIDs.next++
	return s.producerIDs.next - 1, kafka.None
}

// refillProducerIDs gets a block of ids for a shard that has none left.
func (s *Handler) refillProducerIDs(t *task.Task) kafka.ErrorCode {
	block, code := s.allocateProducerIDs(t)
	// Another task may have brought a block meanwhile: this one is then lost,
	// which costs nothing but numbers.
	if code == kafka.None && s.producerIDs.next == s.producerIDs.end {
		s.producerIDs = block
	}
	return code
}

// allocateProducerIDs asks the controller for a block of ids, as this broker.
func (s *Handler) allocateProducerIDs(t *task.Task) (producerIDs, kafka.ErrorCode) {
	q := kmsg.NewPtrAllocateProducerIDsRequest()
	q.BrokerID = int32(s.Node.NodeID)
	if self := s.Image.Broker(s.Node.NodeID); self != nil {
		q.BrokerEpoch = int64(self.Epoch)
	}
	response, ok := s.cluster.SendToController(t, access.Self(), q).(*kmsg.AllocateProducerIDsResponse)
	if !ok {
		return producerIDs{}, kafka.ErrCoordinatorNotAvailable // the node is stopping
	}
	first := kafka.ProducerID(response.ProducerIDStart)
	return producerIDs{first, first + kafka.ProducerID(response.ProducerIDLen)},
		kafka.ErrorCode(response.ErrorCode)
}
