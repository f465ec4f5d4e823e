// Package observe reads the brokers of a simulated cluster. It provides a snapshot of their state,
// and the events that make up the cluster's part of a scenario's story.
//
// An Observer never changes a run: it sends no request, schedules no event and draws no random
// number. It inspects a shard after each of its turns, and reads records directly from the segment
// files. Its results do not depend on when or how often they are requested.
//
// A partition's leader and ISR are those of the newest metadata that any node has applied. Each
// replica and voter also reports its own view, which may be outdated. A node that is down appears
// as it last was; what a crash has destroyed becomes visible when the node has recovered.
//
// Read state.go first, then observer.go.
package observe
