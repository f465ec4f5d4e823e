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
// A method that fails, or waits for a minute, fails the test. Test nodes differ from `odradek
// serve` in these defaults:
//
//   - They have one shard, 3 partitions in each internal topic, and a 4 MiB cleaner buffer.
//   - Groups have no initial rebalance delay or assignment interval, and the consumer group
//     protocol has a heartbeat interval of 200 ms.
//   - The journal has 16 MiB, and no space is reserved for a full disk. That limits a record batch
//     to just under 4 MiB, unless the test sets message.max.bytes.
//   - The nodes share a temporary directory for tiered storage, unless the test sets
//     remote.storage.url.
//
// The package must never replace any part of the broker with a fake.
//
// Read cluster.go first. See also docs/guides/embedding.md.
package nodetest
