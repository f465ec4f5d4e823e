package transactions

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/dial"
	"odradek/core/task"
)

// brokerRequestTimeout is the timeout of a transaction request to another broker.
const brokerRequestTimeout = 3 * time.Second

type (
	markerItem         = kmsg.WriteTxnMarkersRequestMarker
	markerResult       = kmsg.WriteTxnMarkersResponseMarker
	verificationItem   = kmsg.AddPartitionsToTxnRequestTransaction
	verificationResult = kmsg.AddPartitionsToTxnResponseTransaction
)

// markerProtocol batches WriteTxnMarkers by producer ID.
func (h *Handler) markerProtocol() dial.Protocol[markerItem, int64, markerResult] {
	return dial.Protocol[markerItem, int64, markerResult]{
		Name: "transactions", Timeout: brokerRequestTimeout, ConnectionsMax: 1,
		Key: func(m *markerItem) int64 { return m.ProducerID },
		Request: func(markers []markerItem) kmsg.Request {
			request := kmsg.NewPtrWriteTxnMarkersRequest()
			request.Version, request.Markers = 2, markers
			return request
		},
		Results: func(response kmsg.Response) map[int64]*markerResult {
			results := map[int64]*markerResult{}
			markers := response.(*kmsg.WriteTxnMarkersResponse).Markers
			for i := range markers {
				results[markers[i].ProducerID] = &markers[i]
			}
			return results
		},
		Local: func(t *task.Task, request kmsg.Request) kmsg.Response {
			return h.writeTxnMarkers(t, nil, request.(*kmsg.WriteTxnMarkersRequest))
		}}
}

// verificationProtocol batches AddPartitionsToTxn by transactional ID.
func verificationProtocol() dial.Protocol[verificationItem, string, verificationResult] {
	return dial.Protocol[verificationItem, string, verificationResult]{
		Name: "transactions", Timeout: brokerRequestTimeout, ConnectionsMax: 1,
		Key: func(item *verificationItem) string { return item.TransactionalID },
		Request: func(all []verificationItem) kmsg.Request {
			request := kmsg.NewPtrAddPartitionsToTxnRequest()
			request.Version, request.Transactions = 5, all
			return request
		},
		Results: func(response kmsg.Response) map[string]*verificationResult {
			results := map[string]*verificationResult{}
			all := response.(*kmsg.AddPartitionsToTxnResponse).Transactions
			for i := range all {
				results[all[i].TransactionalID] = &all[i]
			}
			return results
		}}
}
