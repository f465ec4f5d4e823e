package check_test

import (
	"fmt"

	"odradek/core/kafka"
	"odradek/jepsen/check"
)

// A test harness records each request and response, reads the partition once more at the end, and
// passes the history to Run. Here the broker loses an acknowledged record.
func ExampleRun() {
	orders := kafka.TopicPartition{Topic: kafka.TopicID{1}}
	history := &check.History{Names: map[kafka.TopicID]string{orders.Topic: "orders"}}
	paid, shipped := check.HashOf([]byte("paid")), check.HashOf([]byte("shipped"))

	// Calls and returns are numbered by one counter that all clients share.
	history.Produces = []check.Produce{{
		Operation: check.Operation{ID: 1, Process: 1, Call: 1, Return: 2, Outcome: check.OK},
		Partition: orders, Records: []check.Hash{paid}, Base: 0,
		Acks: check.AcksAll, ProducerID: kafka.NoProducerID, Sends: 1,
	}, {
		Operation: check.Operation{ID: 2, Process: 1, Call: 3, Return: 4, Outcome: check.OK},
		Partition: orders, Records: []check.Hash{shipped}, Base: 1,
		Acks: check.AcksAll, ProducerID: kafka.NoProducerID, Sends: 1,
	}}
	fmt.Println("before the final scan:", check.Run(history).Result)

	history.Scans = []check.Scan{{
		Operation: check.Operation{ID: 3, Process: 2, Call: 5, Return: 6, Outcome: check.OK},
		Partition: orders, End: 1, Records: []check.Record{{Offset: 0, Hash: paid}},
	}}
	verdict := check.Run(history) // printing it explains each violation
	fmt.Println("after the final scan:", verdict.Result)
	for _, violation := range verdict.Violations {
		fmt.Println(violation.About, "violates", violation.Check, "in operations", violation.Operations)
	}
	// Output:
	// before the final scan: undecided
	// after the final scan: fail
	// orders-0 violates acknowledged-kept in operations [2 3]
	// orders-0 violates linearizable in operations [2 3]
}

// A request that timed out has an Unknown outcome: its batch may or may not be in the log. An
// idempotent producer's retry must still not write it twice.
func ExampleRun_timeout() {
	orders := kafka.TopicPartition{Topic: kafka.TopicID{1}}
	paid := check.HashOf([]byte("paid"))
	produce := check.Produce{
		Operation: check.Operation{ID: 1, Call: 1, Return: check.Never, Outcome: check.Unknown},
		Partition: orders, Records: []check.Hash{paid}, Base: kafka.NoOffset,
		Acks: check.AcksAll, ProducerID: 7, Sends: 2,
	}
	for copies := range kafka.Offset(3) {
		scan := check.Scan{
			Operation: check.Operation{ID: 2, Process: 1, Call: 2, Return: 3, Outcome: check.OK},
			Partition: orders, End: copies,
		}
		for offset := range copies {
			scan.Records = append(scan.Records, check.Record{Offset: offset, Hash: paid})
		}
		history := &check.History{Produces: []check.Produce{produce}, Scans: []check.Scan{scan}}
		verdict := check.Run(history)
		fmt.Printf("%d in the log: %v\n", copies, verdict.Result)
		for _, violation := range verdict.Violations {
			fmt.Println("violates", violation.Check)
		}
	}
	// Output:
	// 0 in the log: pass
	// 1 in the log: pass
	// 2 in the log: fail
	// violates no-duplicates
}
