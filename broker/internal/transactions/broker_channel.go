package transactions

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/peer"
	"odradek/core/kafka"
	"odradek/core/task"
)

// brokerChannel batches one type of transaction request to one broker. The broker handles a
// connection's requests sequentially and each waits for the disk, so items that arrive while a
// request is in flight share the next one.
type brokerChannel[Q, A any] struct {
	handler *Handler
	to      kafka.BrokerID
	// key identifies an item. Items with equal keys go in separate requests.
	key func(*Q) string
	// request combines items into a request, and results splits the response by key.
	request func([]Q) kmsg.Request
	results func(kmsg.Response) map[string]*A
	// local handles the request if the destination is this broker.
	local   func(*task.Task, kmsg.Request) kmsg.Response
	peer    *peer.Peer
	waiting []*queuedItem[Q, A]
	running bool
}

type queuedItem[Q, A any] struct {
	item Q
	done task.Future[*A]
}

// brokerRequestTimeout is the timeout of a request on a brokerChannel.
const brokerRequestTimeout = 3 * time.Second

// call sends an item and waits for its result. Nil means that the outcome is unknown.
func (q *brokerChannel[Q, A]) call(t *task.Task, requested Q) *A {
	item := &queuedItem[Q, A]{item: requested}
	q.waiting = append(q.waiting, item)
	if !q.running {
		q.running = true
		q.handler.World.Loop.Spawn(fmt.Sprintf("questions to broker %d", q.to), q.run)
	}
	// Await cannot fail without a deadline.
	result, _ := item.done.Await(t, kafka.Never, "a broker's response to a transaction request")
	return result
}

func (q *brokerChannel[Q, A]) run(t *task.Task) {
	for len(q.waiting) > 0 {
		items := q.nextBatch()
		requested := make([]Q, len(items))
		for i, item := range items {
			requested[i] = item.item
		}
		var results map[string]*A
		if response := q.send(t, q.request(requested)); response != nil {
			results = q.results(response)
		}
		for _, item := range items {
			item.done.Resolve(results[q.key(&item.item)], nil)
		}
	}
	q.running = false
}

// nextBatch dequeues the first item for each key.
func (q *brokerChannel[Q, A]) nextBatch() (items []*queuedItem[Q, A]) {
	named := map[string]bool{}
	var later []*queuedItem[Q, A]
	for _, item := range q.waiting {
		if key := q.key(&item.item); named[key] {
			later = append(later, item)
		} else {
			named[key] = true
			items = append(items, item)
		}
	}
	q.waiting = later
	return items
}

func (q *brokerChannel[Q, A]) send(t *task.Task, request kmsg.Request) kmsg.Response {
	s := q.handler
	if q.to == s.Node.NodeID {
		return q.local(t, request)
	}
	address, ok := s.BrokerAddress(q.to)
	if !ok {
		return nil
	}
	if q.peer == nil || q.peer.Address() != address {
		if q.peer != nil {
			q.peer.Close()
		}
		q.peer = s.dialer.NewBrokerPeer(address, fmt.Sprintf("broker-%d-transactions", s.Node.NodeID))
		q.peer.Expect(s.ClusterID, q.to)
	}
	response, err := q.peer.Ask(t, request, t.Now().Plus(brokerRequestTimeout))
	if err != nil {
		return nil
	}
	return response
}

type (
	markerChannel = brokerChannel[kmsg.WriteTxnMarkersRequestMarker,
		kmsg.WriteTxnMarkersResponseMarker]
	verificationChannel = brokerChannel[kmsg.AddPartitionsToTxnRequestTransaction,
		kmsg.AddPartitionsToTxnResponseTransaction]
)

// markerChannelTo returns the WriteTxnMarkers channel to a broker.
func (s *Handler) markerChannelTo(id kafka.BrokerID) *markerChannel {
	if q := s.markerChannels[id]; q != nil {
		return q
	}
	q := &markerChannel{handler: s, to: id,
		key: func(m *kmsg.WriteTxnMarkersRequestMarker) string { return fmt.Sprint(m.ProducerID) },
		request: func(markers []kmsg.WriteTxnMarkersRequestMarker) kmsg.Request {
			request := kmsg.NewPtrWriteTxnMarkersRequest()
			request.Version, request.Markers = 2, markers
			return request
		},
		results: func(response kmsg.Response) map[string]*kmsg.WriteTxnMarkersResponseMarker {
			results := map[string]*kmsg.WriteTxnMarkersResponseMarker{}
			markers := response.(*kmsg.WriteTxnMarkersResponse).Markers
			for i := range markers {
				results[fmt.Sprint(markers[i].ProducerID)] = &markers[i]
			}
			return results
		},
		local: func(t *task.Task, request kmsg.Request) kmsg.Response {
			return s.writeTxnMarkers(t, nil, request.(*kmsg.WriteTxnMarkersRequest))
		}}
	s.markerChannels[id] = q
	return q
}

// verificationChannelTo returns the AddPartitionsToTxn channel to another broker.
func (s *Handler) verificationChannelTo(id kafka.BrokerID) *verificationChannel {
	if q := s.verificationChannels[id]; q != nil {
		return q
	}
	q := &verificationChannel{handler: s, to: id,
		key: func(item *kmsg.AddPartitionsToTxnRequestTransaction) string { return item.TransactionalID },
		request: func(all []kmsg.AddPartitionsToTxnRequestTransaction) kmsg.Request {
			request := kmsg.NewPtrAddPartitionsToTxnRequest()
			request.Version, request.Transactions = 5, all
			return request
		},
		results: func(response kmsg.Response) map[string]*kmsg.AddPartitionsToTxnResponseTransaction {
			results := map[string]*kmsg.AddPartitionsToTxnResponseTransaction{}
			all := response.(*kmsg.AddPartitionsToTxnResponse).Transactions
			for i := range all {
				results[all[i].TransactionalID] = &all[i]
			}
			return results
		}}
	s.verificationChannels[id] = q
	return q
}
