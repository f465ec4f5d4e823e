package gatewaytest

import (
	"errors"
	"fmt"
	"strings"

	"odradek/client/gateway"
)

// batchingProducer returns a transactional producer that is closed after the case.
func (s *script) batchingProducer(batching gateway.Batching) gateway.Producer {
	config := gateway.ProducerConfig{TransactionalID: s.name, Timeout: 2 * waitMax,
		Batching: func(string) gateway.Batching { return batching }}
	p := must(retry(s, func() (gateway.Producer, error) { return s.NewProducer(config) }))
	s.cleanups = append(s.cleanups, p.Close)
	return p
}

// batchLimits writes many small records, and one that fills a batch exactly.
func batchLimits(s *script) {
	const bytesMax = 2000
	p := s.topic(1, gateway.TopicConfig{Name: "max.message.bytes", Value: fmt.Sprint(bytesMax)})[0]
	small := strings.Fields(strings.Repeat(strings.Repeat("x", 100)+" ", 60))
	s.write(s.batchingProducer(gateway.Batching{BytesMax: bytesMax}), p, small...)

	full := strings.Repeat("x", bytesMax-70)
	equal("batch size", gateway.BatchBytes(&gateway.Record{Value: []byte(full)}), bytesMax)
	strict := s.batchingProducer(gateway.Batching{BytesMax: bytesMax / 2, Strict: true})
	s.send(strict, p, small...)
	s.write(strict, p, full, "a")

	s.send(strict, p, "a", full+"x", "b")
	r := rejection(strict, gateway.TooLarge, gateway.ErrRecordTooLarge)
	equal("the rejected record", []any{string(r.First.Value), r.Records, r.Unsent, r.Compressed},
		[]any{full + "x", 1, false, false})
}

// rejectedRecords sends an invalid record between valid ones, in a shared batch and alone.
func rejectedRecords(s *script) {
	p := s.topic(1, gateway.TopicConfig{Name: "cleanup.policy", Value: "compact"},
		gateway.TopicConfig{Name: "message.timestamp.after.max.ms", Value: "3600000"})[0]
	now := s.Now().UnixMilli()
	valid := gateway.Record{Key: []byte("k"), Timestamp: now}
	for _, c := range []struct {
		cause  gateway.RejectionCause
		record gateway.Record
	}{
		{gateway.InvalidRecord, gateway.Record{Value: []byte{}, Timestamp: now,
			Headers: []gateway.Header{{Key: "h", Value: []byte("v")}}}},
		{gateway.InvalidTimestamp, gateway.Record{Key: []byte("k"), Timestamp: now + 2*3600000}},
	} {
		for _, batching := range []gateway.Batching{{}, {BytesMax: 1, Strict: true}} {
			producer := s.batchingProducer(batching)
			for _, r := range []gateway.Record{valid, c.record, valid} {
				producer.Send(p, r)
			}
			r := rejection(producer, c.cause, gateway.ErrInvalid)
			equal("the rejected partition", r.TopicPartition, p)
			if batching.Strict || r.Records == 1 {
				equal("the rejected record", []any{r.First, r.Records}, []any{c.record, 1})
			}
		}
	}
}

// rejection commits, expects a rejection and closes the producer.
func rejection(
	producer gateway.Producer, cause gateway.RejectionCause, class gateway.PermanentError,
) *gateway.Rejection {
	result := producer.Commit(gateway.Generation{}, nil)
	producer.Close()
	outcome(result, gateway.Aborted)
	permanent("commit", result.Err, class)
	r, ok := errors.AsType[*gateway.Rejection](result.Err)
	equal(fmt.Sprintf("%v is a rejection", result.Err), ok, true)
	equal("cause", r.Cause, cause)
	return r
}
