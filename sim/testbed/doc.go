// Package testbed runs several instances of a client program against simulated brokers, under
// faults that a seed chooses. The program is any function of client/gateway.
//
//	bed := testbed.New(testbed.Config{Seed: 7, Brokers: 3, Instances: 2, Main: run})
//	bed.CreateTopics(topics)
//	bed.Follow(partitions)
//	bed.Run(input)              // feeds the input under faults, then heals everything
//	bed.Await(finished)
//	commits := bed.Committed()  // check these against bed.Records
//	report := bed.Close()
//
// Brokers, disks and the network get the faults of sim/fault. Instances crash, pause and time out,
// at random times and at each step of a commit. They are added and removed, and restart with lost,
// stale or corrupt files. Compacted topics are cleaned within the run. The brokers run
// under the invariants of sim/cluster.
//
// An [Operation] adds what an operator does meanwhile: deploying another version, changing topics
// or keeping an instance away. With Config.Tiered, it can lose all disks and restore the cluster.
//
// The testbed does not rely on the outcomes that the program observes. It adds a receipt record to
// each transaction, so the brokers' log shows which transactions committed, and in which order.
//
// Read bed.go first, then faults.go. See docs/internals/simulation.md.
package testbed
