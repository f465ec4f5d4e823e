// Package quotas limits what clients may use of a shard. A Manager keeps the client quota rules
// and token buckets, and exchanges usage with the other shards so that a quota holds for the whole
// node. A StateLimiter sizes the memory budget for client state (client_state.go).
//
// Package session throttles the connections. Read manager.go first. See docs/operate/security.md.
package quotas
