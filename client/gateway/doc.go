// Package gateway is the narrow interface through which deterministic client programs, such as the
// stream-processing engine, reach a Kafka cluster and the clock. Read gateway.go first.
//
// Package franz implements it for production and sim/gateway for the simulator. They share
// package calls, and both pass the contract test of package gatewaytest.
//
// Calls are synchronous, and each blocks for a bounded time. A Gateway and its parts are used by
// one goroutine or simulator task. Implementations retry leader changes and lost connections
// themselves; [Retriable] classifies the errors that remain.
//
// The package knows nothing about topologies, tasks or stores.
package gateway
