package bench

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
)

// producer is an idempotent producer.
type producer struct {
	// transactionalID is nil unless the producer is transactional.
	transactionalID *string
	id              int64
	epoch           int16
	sequence        kafka.Sequence
}

func growProducers(t *trial) {
	topic := t.createTopic("orders", t.fixed(50))
	t.admin.initProducer(nil) // waits for the first block of IDs
	t.step("write")
	t.each(t.size, func(c *conn, _ int) { c.write(c.initProducer(nil), topic) })
	t.step("describe")
	t.expect("producer states", t.size*topic.partitions, t.countProducers(topic))
	t.restartAnd(func() {
		t.awaitRecords(topic, t.size)
		t.expect("producers", t.size, t.countProducers(topicSet{topic.names, 1}))
	})
	t.step("expire")
	t.admin.setConfig(kmsg.ConfigResourceTypeBroker, []string{""}, "producer.id.expiration.ms", "1")
	for _, checked := range []topicSet{{topic.names, 1}, topic} {
		t.await("producer states", 0, func() int { return t.countProducers(checked) })
	}
}

func growTransactionalIDs(t *trial) {
	t.startCoordinator(transactionCoordinator)
	ids := numbered("transactor", t.size)
	t.step("initialize")
	t.each(t.size, func(c *conn, i int) { c.initProducer(&ids[i]) })
	t.step("describe")
	t.awaitTransactions("Empty", t.size)
	request := &kmsg.DescribeTransactionsRequest{TransactionalIDs: ids}
	response := call[kmsg.DescribeTransactionsResponse](t.admin, request)
	t.expect("described IDs", t.size, len(response.TransactionStates))
	t.scrape()
	t.restartAnd(func() { t.awaitTransactions("Empty", t.size) })
}

func growOpenTransactions(t *trial) {
	t.startCoordinator(transactionCoordinator)
	topic := t.createTopic("orders", 1)
	ids := numbered("transactor", t.size)
	producers := make([]*producer, t.size)
	t.step("begin")
	t.each(t.size, func(c *conn, i int) {
		producers[i] = c.initProducer(&ids[i])
		c.write(producers[i], topic)
	})
	verify := func() {
		t.awaitTransactions("Ongoing", t.size)
		t.awaitRecords(topic, 0)
		t.expect("producers", t.size, t.countProducers(topic))
	}
	t.step("describe")
	verify()
	t.scrape()
	t.restartAnd(verify)
	t.step("abort")
	t.each(t.size, func(c *conn, i int) { c.do(producers[i].endRequest()) })
	t.awaitRecords(topic, 2*t.size)
	t.step("read")
	// Fetch the last record, at which all transactions were open.
	request := wideFetchRequest(topic, t.size-1)
	request.IsolationLevel = 1
	fetched := first(first(call[kmsg.FetchResponse](t.admin, request).Topics).Partitions)
	t.expect("aborted transactions", t.size, len(fetched.AbortedTransactions))
}

// abandonTransactions acts as applications that crash within their transactions.
func abandonTransactions(t *trial) {
	const transactionMillis = 5000
	t.startCoordinator(transactionCoordinator)
	topic := t.createTopic("orders", 1)
	ids := numbered("transactor", t.size)
	t.step("begin")
	t.each(t.size, func(c *conn, i int) {
		c.write(c.initProducerWithTimeout(&ids[i], transactionMillis), topic)
	})
	t.step("time out")
	t.awaitRecords(topic, 2*t.size)
	t.awaitTransactions("CompleteAbort", t.size)
}

func widenTransaction(t *trial) {
	t.startCoordinator(transactionCoordinator)
	topic := t.createWrittenTopic("wide", t.size)
	p := t.admin.initProducer(new("transactor"))
	commit := p.endRequest()
	commit.Commit = true
	t.step("write and commit")
	for range scriptRounds {
		t.admin.write(p, topic)
		t.admin.do(commit)
		t.awaitTransactions("CompleteCommit", 1)
	}
	t.awaitRecords(topic, 1+2*scriptRounds)
}

func (c *conn) initProducer(transactionalID *string) *producer {
	return c.initProducerWithTimeout(transactionalID, timeoutMillis)
}

func (c *conn) initProducerWithTimeout(transactionalID *string, millis int32) *producer {
	request := kmsg.NewPtrInitProducerIDRequest()
	request.Version = 4
	request.TransactionalID = transactionalID
	request.TransactionTimeoutMillis = millis
	response := call[kmsg.InitProducerIDResponse](c, request)
	return &producer{
		transactionalID: transactionalID, id: response.ProducerID, epoch: response.ProducerEpoch}
}

// write appends a record to each partition of one topic, in the producer's transaction if any.
func (c *conn) write(p *producer, topic topicSet) {
	b := batch.NewBuilder()
	b.Producer(kafka.ProducerID(p.id), kafka.ProducerEpoch(p.epoch), p.sequence)
	p.sequence++
	if p.transactionalID != nil {
		b.Transactional()
		added := kmsg.AddPartitionsToTxnRequestTopic{Topic: topic.names[0], Partitions: topic.indexes()}
		c.do(&kmsg.AddPartitionsToTxnRequest{Version: 3, TransactionalID: *p.transactionalID,
			ProducerID: p.id, ProducerEpoch: p.epoch, Topics: []kmsg.AddPartitionsToTxnRequestTopic{added}})
	}
	request := wideProduceRequest(topic, withRecord(b, time.Now()))
	request.TransactionID = p.transactionalID
	c.do(request)
}

// endRequest returns a request that aborts the producer's transaction.
func (p *producer) endRequest() *kmsg.EndTxnRequest {
	return &kmsg.EndTxnRequest{
		Version: 3, TransactionalID: *p.transactionalID, ProducerID: p.id, ProducerEpoch: p.epoch}
}

// countProducers adds up the producers of all partitions of one topic.
func (t *trial) countProducers(topic topicSet) (n int) {
	request := &kmsg.DescribeProducersRequest{Topics: []kmsg.DescribeProducersRequestTopic{
		{Topic: topic.names[0], Partitions: topic.indexes()}}}
	response := call[kmsg.DescribeProducersResponse](t.admin, request)
	for _, p := range first(response.Topics).Partitions {
		n += len(p.ActiveProducers)
	}
	return n
}

func (t *trial) awaitTransactions(state string, count int) {
	request := &kmsg.ListTransactionsRequest{StateFilters: []string{state}}
	t.await("transactional IDs in the state "+state, count, func() int {
		return len(call[kmsg.ListTransactionsResponse](t.admin, request).TransactionStates)
	})
}
