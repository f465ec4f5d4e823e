// Package nodetest runs real Odradek nodes inside a Go test, on free loopback ports and in
// temporary directories:
//
//	cluster := nodetest.StartCluster(t, nodetest.Topic("orders", 3))
//	client, err := kgo.NewClient(kgo.SeedBrokers(cluster.Addrs()...))
//
// A test can stop, kill and restart nodes and partition the network between them. Clusters share
// nothing, so tests may call t.Parallel. Everything is removed when the test ends, and the nodes'
// logs are printed if it failed.
//
// The package must never replace any part of the broker with a fake.
//
// Read cluster.go first. See also docs/guides/embedding.md.
package nodetest
