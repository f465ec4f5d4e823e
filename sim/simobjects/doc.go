// Package simobjects is an object store in memory, for tests and the simulator.
//
// A Bucket is an env.ObjectStore without faults or latency:
//
//	world.Objects = simobjects.New()
//
// A Client is one process's access to a bucket, and gives each request a Fate. The simulator
// creates the clients of a node whose Bucket field is set, and draws their fates from the fault
// plan.
//
// The package is deterministic. Read bucket.go first.
package simobjects
