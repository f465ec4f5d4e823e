// Package metadatahash computes the hash that a consumer group (KIP-848) uses to detect changes
// to its subscribed topics: IDs, names, partition counts and replica racks (KIP-1101).
//
// The hash is persisted (record.ConsumerGroupMetadataValue), so it must match Kafka's exactly:
// 64-bit XXH3 over the same bytes in the same order. Otherwise every group in a log directory
// taken over from Kafka would rebalance unnecessarily.
//
// Read metadata.go first.
package metadatahash
