// Package config defines the topic, group and node settings: their types, defaults, valid
// values, descriptions and precedence.
//
// Settings that exist in Kafka have Kafka's names. A node's static configuration comes from
// these sources, highest precedence first:
//
//	flags            --num.partitions 4
//	environment      ODRADEK_NUM_PARTITIONS=4
//	file             num.partitions=4          (Java's properties format)
//	default
//
// Some settings can also be changed at runtime through the metadata log (KIP-226). The
// precedence for a topic setting is
//
//	topic override > dynamic per-broker > dynamic cluster-wide > static > default
//
// The last four use the broker-level name of the setting, its synonym: a topic's retention.ms
// defaults to log.retention.ms. Group settings are resolved in the same way and then clamped to
// the node's limits. Each setting is a row in a table, which also supplies DescribeConfigs and
// the reference pages.
//
// The package performs no I/O and handles no requests. Callers pass in text, and package
// controller converts errors into responses.
//
// Read definition.go first, then topic.go, node.go and layers.go. groups.go has the group
// settings as plain data. See docs/internals/architecture.md.
package config
