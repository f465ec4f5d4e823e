// Package simtest tests a Go application against a simulated Kafka cluster, on virtual time. The
// application keeps its own Kafka client, and only takes its addresses and its dialer from an
// [Instance]. Each seed crashes brokers, connections and the application in a different way.
//
//	func TestBilling(t *testing.T) {
//		simtest.Run(t, simtest.Config{}, func(c *simtest.Cluster) error {
//			return c.Check(simtest.Pipeline{App: bill, Input: "orders", Output: "invoices"})
//		})
//	}
//
// Each seed runs in its own [testing/synctest] bubble. Create clients, channels, timers and
// contexts inside the function, and do not use the real network. Tests of franz-go need
// `go test -tags synctests`.
//
// A panic in a goroutine that the application has started ends the test binary.
// Every sync.Pool is emptied between seeds. t.Parallel works unless the tests share a pool of
// channels or timers.
//
// A seed does not determine how Go schedules goroutines, so two runs of it can differ. To repeat
// runs exactly and to shrink failures, replace `go test` with `go run odradek/cmd/seededtest`.
//
// See docs/guides/simtest.md.
package simtest
