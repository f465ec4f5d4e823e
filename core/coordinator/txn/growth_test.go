package txn_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/budget"
	"odradek/core/coordinator"
	"odradek/core/kafka"
	"odradek/dev/testkit/suite"
)

// call handles a request without recording it or verifying the whole state.
func (w *world) call(q kmsg.Request) kmsg.Response {
	d, _ := w.machine.Handle(w.moment(), []coordinator.Request{{Body: q}})
	for _, r := range d.Records {
		w.machine.Apply(r)
	}
	return d.Responses[0].Response
}

func (w *world) initID(id string) kafka.ErrorCode {
	r := w.call(&kmsg.InitProducerIDRequest{TransactionalID: &id, TransactionTimeoutMillis: 1000,
		ProducerID: -1, ProducerEpoch: -1})
	return kafka.ErrorCode(r.(*kmsg.InitProducerIDResponse).ErrorCode)
}

// beginWith starts a transaction of a new ID, on topics with long names.
func (w *world) beginWith(id string, topics int) kafka.ErrorCode {
	w.initID(id)
	item := kmsg.AddPartitionsToTxnRequestTransaction{TransactionalID: id, ProducerID: int64(w.ids)}
	for i := range topics {
		item.Topics = append(item.Topics, kmsg.AddPartitionsToTxnRequestTransactionTopic{
			Topic: fmt.Sprintf("%0249d", i), Partitions: []int32{0}})
	}
	r := w.call(&kmsg.AddPartitionsToTxnRequest{
		Transactions: []kmsg.AddPartitionsToTxnRequestTransaction{item}})
	result := r.(*kmsg.AddPartitionsToTxnResponse).Transactions[0]
	return kafka.ErrorCode(result.Topics[0].Partitions[0].ErrorCode)
}

func TestLeakedIDsStopAtTheBudget(t *testing.T) {
	w := newWorld(t)
	b := budget.Budget{LimitBytes: 4 << 20}
	account := b.Open(budget.Transactions)
	w.machine.UseBudget(&account)
	before := suite.LiveBytes()
	code := kafka.None
	for i := 0; code == kafka.None && i < 100_000; i++ {
		code = w.initID(fmt.Sprint("job-", i))
	}
	heap := suite.LiveBytes() - before
	estimate := account.Bytes()
	if code != kafka.ErrThrottlingQuotaExceeded || estimate < heap*9/10 || estimate > heap*3/2 {
		t.Errorf("%v at an estimate of %d bytes and a heap of %d", code, estimate, heap)
	}
	if w.initID("job-0") != kafka.None || w.initID("billing") != kafka.None {
		t.Error("the leak stops a known ID or another application")
	}
	w.settings.ExpirationMs = 1
	w.pass(time.Second)
	for more := true; more; {
		d := w.machine.CleanUp(w.moment())
		w.step(d)
		more = d.More
	}
	if account.Bytes() != 0 {
		t.Errorf("%d bytes remain after the expiry", account.Bytes())
	}
}

func TestEveryAdmittedTransactionCanTimeOut(t *testing.T) {
	w := newWorld(t)
	if code := w.beginWith("too wide", 4100); code != kafka.ErrPolicyViolation {
		t.Errorf("a transaction beyond one batch gets %v", code)
	}
	if w.beginWith("a", 50) != kafka.None || w.beginWith("b", 4070) != kafka.None {
		t.Fatal("a transaction within one batch is rejected")
	}
	w.now = w.machine.NextDeadline()
	if d := w.machine.Expire(w.moment()); len(d.Records) != 1 {
		t.Errorf("%d records share a batch that can hold only one", len(d.Records))
	}
}

func TestMassTimeoutsWaitForTheirMarkers(t *testing.T) {
	w := newWorld(t)
	for i := range 100 {
		w.beginWith(fmt.Sprint(i), 1)
	}
	w.pass(time.Second)
	first := len(w.ends)
	w.pass(time.Second)
	if first == 0 || len(w.ends) != 2*first {
		t.Errorf("without markers, %d and then %d transactions are aborted", first, len(w.ends))
	}
	aborted := 0
	for len(w.ends) > 0 {
		aborted += len(w.ends)
		w.writeMarkers(nil)
		w.pass(0)
	}
	if aborted != 100 {
		t.Errorf("with markers, %d transactions are aborted without a pause", aborted)
	}
}
