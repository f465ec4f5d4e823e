// Package quotas keeps the client quota rules and token buckets of a shard, and exchanges usage
// with the other shards so that a quota holds for the whole node.
//
// Package session throttles the connections. See docs/operate/quotas.md.
package quotas
