// Package registrytest adds a schema registry to a [simtest.Cluster], for applications that use
// Avro, Protobuf or JSON Schema. It has the REST API of Confluent's registry, and no fault affects
// it.
//
//	simtest.Run(t, simtest.Config{}, func(c *simtest.Cluster) error {
//		registry := registrytest.New(c)
//		registry.Register("orders-value", "AVRO", orderSchema)
//		app := func(ctx context.Context, in *simtest.Instance) error {
//			schemas, err := sr.NewClient(sr.URLs(registry.URL()), sr.HTTPClient(registry.Client()))
//			...
//		}
//		return c.Check(simtest.Pipeline{App: app, Input: "orders", Output: "invoices"})
//	})
//
// [simtest.Cluster.Check] then encodes the input from JSON in Confluent's wire format, with the
// latest schemas of the subjects TOPIC-key and TOPIC-value where they exist. For Protobuf, it uses
// the first message. It decodes the keys and values of all topics to JSON before it matches or
// checks them. A key or value that is only a string has no quotes.
//
// The package is separate so that other tests need not build the schema formats.
package registrytest
