// Package streamstest tests topologies of package streams.
//
// A [Driver] runs a topology synchronously, for unit tests:
//
//	d := streamstest.NewDriver(t, topology, streamstest.DriverConfig{})
//	streamstest.Input(d, "lines", streams.String, streams.String).Pipe("", "to be or not to be")
//	counts := streamstest.Output(d, "counts", streams.String, streams.Decimal).Read()
//
// [Simulate] runs a topology on several instances against a simulated cluster, with faults
// determined by a seed. See docs/guides/streams.md.
package streamstest
