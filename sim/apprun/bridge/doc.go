// Package bridge connects ordinary Kafka clients to simulated brokers. Simulated time follows
// package time, which is virtual in a testing/synctest bubble and real elsewhere.
// The brokers run the production code.
//
//	client <-> socket or pipe <-> link <-> simulated network <-> broker
//
// A driver goroutine advances the world in ticks of 1 to 7 milliseconds, and moves frames across
// each link. A link buffers about 1 MiB or one frame in each direction, and then stops reading, so
// a slow peer causes backpressure as it does on TCP.
//
// Each instance of an application is a machine of the world. On real ports it has its own listener
// on every broker, and Metadata responses keep a client on its listener. The port therefore
// identifies the instance, whatever its language or client ID.
//
// One lock protects the world and everything that is built on it. Callbacks run with the lock held,
// and other code takes it with Cluster.Do. Every method requires the lock, unless its comment says
// that it takes the lock. Code that holds the lock must not wait.
//
// Read cluster.go first, then link.go. See docs/guides/application-testing.md.
package bridge
