package txn_test

import (
	"fmt"
	"strings"
	"testing"

	"odradek/core/coordinator"
	"odradek/core/coordinator/txn"
	"odradek/core/coordinator/txn/record"
	"odradek/core/kafka"
	"odradek/dev/testkit/script"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// TestScripts runs the scripts in testdata. A producer is written as id/epoch. The commands are:
//
//	init ID [PRODUCER]               InitProducerId, for a new producer or to resume PRODUCER
//	add ID PRODUCER PARTITION...     AddPartitionsToTxn; "verify" sets VerifyOnly
//	commit ID PRODUCER, abort        EndTxn version 5; commit4 and abort4 use version 4
//	tell [PARTITION...]              write the markers of the given partitions, or of all
//	describe ID, list [STATE...]     DescribeTransactions, ListTransactions
//	pass DURATION                    advance the clock
//	clean                            delete idle transactional IDs
//	reload                           load a new coordinator from the compacted log
//	version N                        finalize transaction.version at level N
//	exhaust                          repeat the last record with the last epoch for clients
func TestScripts(t *testing.T) {
	format := script.Format{Prefixes: []string{"log:", "answer:", "marker:"}}
	script.Run(t, "testdata/*.txt", format, func(t *testing.T, commands script.Commands) {
		w := newWorld(t)
		for c := range commands {
			w.execute(c)
			c.Printf("%s", &w.out)
			w.out.Reset()
		}
	})
}

func (w *world) execute(c *script.Command) {
	switch c.Name {
	case "pass":
		w.pass(c.Duration(0))
	case "reload":
		w.reload()
	case "version":
		w.settings.Version = int16(c.Int(0))
	case "exhaust":
		w.exhaust()
	case "tell":
		w.writeMarkers(c.Rest())
	case "clean":
		w.step(w.machine.CleanUp(w.moment()))
	default:
		w.send(request(c))
	}
}

func request(c *script.Command) kmsg.Request {
	switch strings.TrimRight(c.Name, "4") {
	case "init":
		q := kmsg.NewPtrInitProducerIDRequest()
		q.Version, q.TransactionalID, q.TransactionTimeoutMillis = 5, new(c.Arg(0)), 60_000
		if c.NArg() > 1 {
			q.ProducerID, q.ProducerEpoch = producer(c)
		}
		return q
	case "add", "verify":
		q := kmsg.NewPtrAddPartitionsToTxnRequest()
		q.Version = 5
		one := kmsg.NewAddPartitionsToTxnRequestTransaction()
		one.TransactionalID, one.VerifyOnly = c.Arg(0), c.Name == "verify"
		one.ProducerID, one.ProducerEpoch = producer(c)
		for _, name := range c.Rest() {
			p := partition(c, name)
			one.Topics = append(one.Topics, kmsg.AddPartitionsToTxnRequestTransactionTopic{
				Topic: p.Topic, Partitions: []int32{int32(p.Partition)}})
		}
		q.Transactions = append(q.Transactions, one)
		return q
	case "commit", "abort":
		q := kmsg.NewPtrEndTxnRequest()
		q.Version, q.TransactionalID, q.Commit = 5, c.Arg(0), strings.HasPrefix(c.Name, "commit")
		if strings.HasSuffix(c.Name, "4") {
			q.Version = 4
		}
		q.ProducerID, q.ProducerEpoch = producer(c)
		return q
	case "describe":
		q := kmsg.NewPtrDescribeTransactionsRequest()
		q.TransactionalIDs = c.Rest()
		return q
	case "list":
		q := kmsg.NewPtrListTransactionsRequest()
		q.Version, q.StateFilters = 1, c.Rest()
		return q
	}
	c.Fatalf("unknown command")
	return nil
}

// formatResponse formats a response for a script.
func formatResponse(response kmsg.Response) string {
	name := func(code int16) string { return kafka.ErrorCode(code).String() }
	switch r := response.(type) {
	case *kmsg.InitProducerIDResponse:
		return fmt.Sprintf("%s %d/%d", name(r.ErrorCode), r.ProducerID, r.ProducerEpoch)
	case *kmsg.EndTxnResponse:
		if r.Version < 5 {
			return name(r.ErrorCode)
		}
		return fmt.Sprintf("%s %d/%d", name(r.ErrorCode), r.ProducerID, r.ProducerEpoch)
	case *kmsg.AddPartitionsToTxnResponse:
		var all []string
		for _, topic := range r.Transactions[0].Topics {
			for _, p := range topic.Partitions {
				all = append(all, fmt.Sprintf("%s-%d %s", topic.Topic, p.Partition, name(p.ErrorCode)))
			}
		}
		return strings.Join(all, ", ")
	case *kmsg.DescribeTransactionsResponse:
		s := r.TransactionStates[0]
		text := fmt.Sprintf("%s %s %d/%d", name(s.ErrorCode), s.State, s.ProducerID, s.ProducerEpoch)
		for _, topic := range s.Topics {
			text += fmt.Sprintf(" %s%v", topic.Topic, topic.Partitions)
		}
		return text
	case *kmsg.ListTransactionsResponse:
		var all []string
		for _, s := range r.TransactionStates {
			all = append(all, fmt.Sprintf("%s %s %d", s.TransactionalID, s.TransactionState, s.ProducerID))
		}
		return strings.Join(all, ", ")
	}
	return fmt.Sprintf("%T", response)
}

func producer(c *script.Command) (id int64, epoch int16) {
	left, right, _ := strings.Cut(c.Arg(1), "/")
	return int64(c.ParseInt(left)), int16(c.ParseInt(right))
}

func partition(c *script.Command, text string) record.Partition {
	at := strings.LastIndexByte(text, '-')
	return record.Partition{Topic: text[:at], Partition: kafka.Partition(c.ParseInt(text[at+1:]))}
}

var _ coordinator.Machine = (*txn.Coordinator)(nil)
