package model

import (
	"regexp"
	"slices"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// listTransactions lists transactional IDs (KIP-664, KIP-994, KIP-1152):
//  1. An invalid ID pattern is INVALID_REGULAR_EXPRESSION.
//  2. Each unknown state filter is reported once.
//  3. An ID is listed if it passes the state, producer ID and duration filters and fully matches
//     the pattern.
//
// Entries for other clients' IDs are accepted unchecked.
func (k *Kafka) listTransactions(x *Exchange, q *kmsg.ListTransactionsRequest) kmsg.Response {
	response := kmsg.NewPtrListTransactionsResponse()
	var pattern *regexp.Regexp
	if q.TransactionalIDPattern != nil && *q.TransactionalIDPattern != "" {
		read, err := regexp.Compile(`^(?:` + *q.TransactionalIDPattern + `)$`)
		if err != nil {
			response.ErrorCode = int16(kafka.ErrInvalidRegularExpression)
			return response
		}
		pattern = read
	}
	states := []string{"Empty", "Ongoing", "PrepareCommit", "PrepareAbort", "CompleteCommit",
		"CompleteAbort", "Dead", "PrepareEpochFence"}
	for i, state := range q.StateFilters {
		if !slices.Contains(states, state) && !slices.Contains(q.StateFilters[:i], state) {
			response.UnknownStateFilters = append(response.UnknownStateFilters, state)
		}
	}
	seen, _ := x.Seen.(*kmsg.ListTransactionsResponse)
	if seen == nil {
		return response
	}
	if isCoordinatorError(seen.ErrorCode) && len(k.Transactions) == 0 {
		response.ErrorCode = seen.ErrorCode
		return response
	}
	var own []listedTransaction
	for _, t := range k.Transactions {
		at := slices.IndexFunc(seen.TransactionStates,
			func(s listedTransaction) bool { return s.TransactionalID == t.ID })
		one := listedTransaction{TransactionalID: t.ID}
		if at >= 0 {
			one = seen.TransactionStates[at]
		}
		if (pattern == nil || pattern.MatchString(t.ID)) && k.passesFilters(x, q, t, &one, at >= 0) {
			own = append(own, listedTransaction{TransactionalID: t.ID, ProducerID: t.Producer,
				TransactionState: string(t.State)})
		}
	}
	own = arrange(own, seen.TransactionStates,
		func(t *listedTransaction) string { return t.TransactionalID })
	response.TransactionStates = amongOthers(seen.TransactionStates, own,
		func(t *listedTransaction) bool { return k.Owns(t.TransactionalID) })
	return response
}

type listedTransaction = kmsg.ListTransactionsResponseTransactionState

// passesFilters reports whether a transactional ID is listed. Where its duration or completion is
// uncertain, the observed response decides.
func (k *Kafka) passesFilters(x *Exchange, q *kmsg.ListTransactionsRequest, t *Transaction,
	seen *listedTransaction, there bool) bool {
	if t.Producer == unknownProducer && there {
		t.Producer = k.newProducerID(seen.ProducerID)
	}
	fits := func() bool {
		least, most := int64(x.WallFrom-t.BegunUntil), int64(x.WallUntil-t.BegunFrom)
		lasts := q.Version < 1 || q.DurationFilterMillis < 0 || least > q.DurationFilterMillis ||
			there && most > q.DurationFilterMillis
		return lasts && isAnyOf(q.StateFilters, string(t.State)) &&
			isAnyOf(q.ProducerIDFilters, t.Producer)
	}
	listed := fits()
	if t.prepared() && (listed != there || there && seen.TransactionState != string(t.State)) {
		k.complete(t)
		listed = fits()
	}
	return listed
}

// isCoordinatorError reports whether code means that the coordinator is elsewhere, loading or
// unavailable.
func isCoordinatorError(code int16) bool {
	switch kafka.ErrorCode(code) {
	case kafka.ErrNotCoordinator, kafka.ErrCoordinatorLoadInProgress, kafka.ErrCoordinatorNotAvailable:
		return true
	}
	return false
}
