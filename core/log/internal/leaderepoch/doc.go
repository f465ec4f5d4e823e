// Package leaderepoch implements a log's leader epoch cache, which maps each leader epoch to its
// start offset, and the text of leader-epoch-checkpoint. Replicas use the cache to find where
// their logs diverge (KIP-101, KIP-279). The package does no I/O.
package leaderepoch
