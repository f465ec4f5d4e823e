package transactions

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/peer"
	"odradek/core/kafka"
	"odradek/core/task"
)

// questions are what this shard asks a broker about transactions, one kind of them. A broker
// answers the requests of a connection one after the other, and each waits for its disk. So while
// an answer is under way, questions are gathered, and go together.
type questions[Q, A any] struct {
	handler *Handler
	to      kafka.BrokerID
	// key tells questions apart; two with the same do not go together.
	key func(*Q) string
	// request puts questions together, answers takes them apart again: by their keys.
	request func([]Q) kmsg.Request
	answers func(kmsg.Response) map[string]*A
	// here answers a request if the broker is this one.
	here    func(*task.Task, kmsg.Request) kmsg.Response
	peer    *peer.Peer
	waiting []*question[Q, A]
	asking  bool
}

type question[Q, A any] struct {
	asked Q
	done  task.Future[*A]
}

// questionPatience is how long a broker may take to answer.
const questionPatience = 3 * time.Second

// ask returns the answer, nil if there is none: nobody knows then what became of the question.
func (q *questions[Q, A]) ask(t *task.Task, asked Q) *A {
	one := &question[Q, A]{asked: asked}
	q.waiting = append(q.waiting, one)
	if !q.asking {
		q.asking = true
		q.handler.World.Loop.Spawn(fmt.Sprintf("questions to broker %d", q.to), q.run)
	}
	// Without a deadline the wait only ends by an answer.
	answer, _ := one.done.Await(t, kafka.Never, "a broker's answer about a transaction")
	return answer
}

func (q *questions[Q, A]) run(t *task.Task) {
	for len(q.waiting) > 0 {
		together := q.take()
		asked := make([]Q, len(together))
		for i, one := range together {
			asked[i] = one.asked
		}
		var answers map[string]*A
		if response := q.send(t, q.request(asked)); response != nil {
			answers = q.answers(response)
		}
		for _, one := range together {
			one.done.Resolve(answers[q.key(&one.asked)], nil)
		}
	}
	q.asking = false
}

// take takes the questions that can go together.
func (q *questions[Q, A]) take() (together []*question[Q, A]) {
	named := map[string]bool{}
	var later []*question[Q, A]
	for _, one := range q.waiting {
		if key := q.key(&one.asked); named[key] {
			later = append(later, one)
		} else {
			named[key] = true
			together = append(together, one)
		}
	}
	q.waiting = later
	return together
}

func (q *questions[Q, A]) send(t *task.Task, request kmsg.Request) kmsg.Response {
	s := q.handler
	if q.to == s.Node.NodeID {
		return q.here(t, request)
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
	response, err := q.peer.Ask(t, request, t.Now().Plus(questionPatience))
	if err != nil {
		return nil
	}
	return response
}

type (
	markerQuestions = questions[kmsg.WriteTxnMarkersRequestMarker, kmsg.WriteTxnMarkersResponseMarker]
	entryQuestions  = questions[kmsg.AddPartitionsToTxnRequestTransaction,
		kmsg.AddPartitionsToTxnResponseTransaction]
)

// markersTo is by which a broker is given end markers.
func (s *Handler) markersTo(id kafka.BrokerID) *markerQuestions {
	if q := s.markerQuestions[id]; q != nil {
		return q
	}
	q := &markerQuestions{handler: s, to: id,
		key: func(m *kmsg.WriteTxnMarkersRequestMarker) string { return fmt.Sprint(m.ProducerID) },
		request: func(markers []kmsg.WriteTxnMarkersRequestMarker) kmsg.Request {
			request := kmsg.NewPtrWriteTxnMarkersRequest()
			request.Version, request.Markers = 2, markers
			return request
		},
		answers: func(response kmsg.Response) map[string]*kmsg.WriteTxnMarkersResponseMarker {
			answers := map[string]*kmsg.WriteTxnMarkersResponseMarker{}
			markers := response.(*kmsg.WriteTxnMarkersResponse).Markers
			for i := range markers {
				answers[fmt.Sprint(markers[i].ProducerID)] = &markers[i]
			}
			return answers
		},
		here: func(t *task.Task, request kmsg.Request) kmsg.Response {
			return s.writeTxnMarkers(t, nil, request.(*kmsg.WriteTxnMarkersRequest))
		}}
	s.markerQuestions[id] = q
	return q
}

// entriesAt is by which the coordinators of another broker are asked to let producers in.
func (s *Handler) entriesAt(id kafka.BrokerID) *entryQuestions {
	if q := s.entryQuestions[id]; q != nil {
		return q
	}
	q := &entryQuestions{handler: s, to: id,
		key: func(one *kmsg.AddPartitionsToTxnRequestTransaction) string { return one.TransactionalID },
		request: func(all []kmsg.AddPartitionsToTxnRequestTransaction) kmsg.Request {
			request := kmsg.NewPtrAddPartitionsToTxnRequest()
			request.Version, request.Transactions = 5, all
			return request
		},
		answers: func(response kmsg.Response) map[string]*kmsg.AddPartitionsToTxnResponseTransaction {
			answers := map[string]*kmsg.AddPartitionsToTxnResponseTransaction{}
			all := response.(*kmsg.AddPartitionsToTxnResponse).Transactions
			for i := range all {
				answers[all[i].TransactionalID] = &all[i]
			}
			return answers
		}}
	s.entryQuestions[id] = q
	return q
}
