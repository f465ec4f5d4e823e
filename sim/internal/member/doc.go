// Package member implements a simulated consumer group member on kmsg. It supports the classic
// protocol, with eager or cooperative rebalancing, and the consumer protocol (KIP-848).
//
// A Member represents one consumer instance. It joins, sends heartbeats, and handles assignments
// and revocations like Kafka's Java client, recording every request and response for
// jepsen/check/groups. The caller fetches the assigned partitions, updates their positions and
// triggers commits. The caller can also simulate faulty clients that exceed their timeouts, stop
// without leaving the group, or commit partitions they do not own.
//
// A Member must not hold or record ownership longer than a real client would: ownership ends
// before the request that acknowledges the revocation is sent.
//
// Start with member.go, then classic.go and consumer.go. See docs/internals/simulation.md.
package member
