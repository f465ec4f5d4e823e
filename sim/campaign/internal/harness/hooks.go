package harness

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/sim/client"
	"odradek/sim/cluster"
)

// hooks are the callbacks that other packages have registered. They run in registration order.
type hooks struct {
	boot     []func(*Node, *env.World)
	event    []func(*Node, Event)
	heal     []func()
	options  []func(*Actor, *client.Options)
	response []func(*Actor, *client.Call, kmsg.Response, time.Duration)
}

// OnBoot registers f to run on each shard before a broker boots there. It may wrap w.Trace.
func (r *Run) OnBoot(f func(n *Node, w *env.World)) { r.hooks.boot = append(r.hooks.boot, f) }

// Event is a trace event of a broker.
type Event = cluster.Event

// OnEvent registers f to run after each trace event of a broker.
func (r *Run) OnEvent(f func(*Node, Event)) { r.hooks.event = append(r.hooks.event, f) }

// OnOptions registers f to edit the connection options of every actor.
func (r *Run) OnOptions(f func(*Actor, *client.Options)) {
	r.hooks.options = append(r.hooks.options, f)
}

// OnResponse registers f to receive every response to an actor, with its latency.
func (r *Run) OnResponse(f func(*Actor, *client.Call, kmsg.Response, time.Duration)) {
	r.hooks.response = append(r.hooks.response, f)
}

// CommitTracker lets clients compare a response with what the cluster has really committed.
type CommitTracker interface {
	// LatestImage returns the newest metadata image that any node has had.
	LatestImage() *image.Image
	// Committed returns the end of a partition's committed records and its leader epoch.
	Committed(id kafka.TopicPartition) (kafka.Offset, kafka.LeaderEpoch)
	// CheckAcknowledged fails the run if an offset acknowledged with acks=all is not committed.
	CheckAcknowledged(id kafka.TopicPartition, last kafka.Offset)
	// CheckRead fails the run if a batch that a consumer has fetched is not committed.
	CheckRead(consumer string, id kafka.TopicPartition, b batch.Batch)
}

// InjectedCorruption describes the corrupt batches that the cluster has yet to repair.
type InjectedCorruption interface {
	// Pending reports whether any corrupt batch remains.
	Pending() bool
	// Affects reports whether a replica of the partition has a corrupt batch.
	Affects(id kafka.TopicPartition) bool
}
