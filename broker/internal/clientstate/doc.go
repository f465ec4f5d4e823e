// Package clientstate sizes a shard's budget for client state, and reports its use and its
// rejections in the log, the metrics and the node's health.
//
// The components that hold the state count it themselves; see internal/base/budget and
// docs/operate/memory.md.
package clientstate
