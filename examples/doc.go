// Package examples has no code. Its folders are the examples of the manual.
//
// Stream applications and connectors:
//
//	wordcount    counts words, exactly once
//	alerts       reports the windows in which a service was slow
//	sessions     groups clicks into visits
//	orders       joins orders with their customers
//	connector    a worker with a connector of its own
//
// Applications to test in the simulator, each in a right and a wrong way:
//
//	billing      turns orders into invoices, in Go and in Python
//	database     writes records to a database
//	aggregation  aggregates records
//	ci           runs such a test in pytest and in GitHub Actions
//
// For the laboratory:
//
//	scenarios    scenarios to play and to sweep
//	variants     scenarios that compare protocols
//	twocopies    a program with a protocol of its own
//	histories    a history to check
package examples
