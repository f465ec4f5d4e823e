// Twocopies plays and sweeps scenarios with a protocol of its own, "two-copies", which commits a
// record once two replicas have flushed it. See docs/lab/your-own-rule.md.
package main
