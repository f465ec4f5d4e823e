package steptest

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/task"
	"odradek/sim/client"
)

const requestTimeoutMs = 3000

// actor is a client that runs one action.
type actor struct {
	*world
	action
	task  *task.Task
	shard *env.World
	// topic is the one that the action is for. The action ends early once that is being deleted.
	topic *topic
	// code is the result of the last request.
	code     kafka.ErrorCode
	requests int
}

func (a *actor) await(done func() bool) {
	for !done() {
		a.task.Sleep(pollInterval)
	}
}

// awaitTopic is await for a condition that a deleted topic never meets.
func (a *actor) awaitTopic(done func() bool) {
	a.await(func() bool { return a.topic.deleted || done() })
}

// metadata returns the newest metadata of any node that serves.
func (w *world) metadata() *image.Image {
	newest := image.Empty()
	for _, n := range w.nodes {
		if n.serves() && n.ShardMetadata(0).Provenance().LastOffset > newest.Provenance().LastOffset {
			newest = n.ShardMetadata(0)
		}
	}
	return newest
}

// route returns the node for the next attempt of a request.
type route func() *node

func (a *actor) anyNode() *node { return a.nodes[a.requests%len(a.nodes)] }

func (a *actor) leaderOf(topic string, index kafka.Partition) route {
	return func() *node {
		for _, n := range a.nodes {
			if r := n.Replica(topic, index); r != nil && r.Leads() {
				return n
			}
		}
		return a.anyNode()
	}
}

// send returns the response to a request, or nil.
func (a *actor) send(to *node, q kmsg.Request) kmsg.Response {
	a.requests++
	if !to.serves() || to.isolated {
		return nil
	}
	options := client.Options{
		World:    a.shard,
		Stamp:    func() int64 { return int64(a.requests) },
		Complain: func(sentence string) { a.c.Error(sentence) },
	}
	deadline := a.task.Now().Plus(kafka.Milliseconds(requestTimeoutMs) + time.Second)
	conn, err := client.Dial(a.task, options, to.Address(), deadline)
	if err != nil {
		return nil
	}
	defer conn.Close()
	response, _ := conn.Send(q, true).Await(a.task, deadline) // nil after an error
	return response
}

// retry repeats a request until it succeeds or returns a final error code. It returns nil if the
// topic is deleted first.
func (a *actor) retry(to route, q kmsg.Request, final ...kafka.ErrorCode) kmsg.Response {
	for pause := pollInterval; !a.topic.deleted; pause = min(2*pause, holdTime/2) {
		a.code = kafka.ErrNetworkException
		if response := a.send(to(), q); response != nil {
			a.code = kafka.ErrorCode(errorCodeOf(response))
			if a.code == kafka.None || slices.Contains(final, a.code) {
				return response
			}
		}
		a.task.Sleep(pause)
	}
	return nil
}

// errorCodeOf returns the result of a request for one resource.
func errorCodeOf(response kmsg.Response) int16 {
	switch r := response.(type) {
	case *kmsg.CreateTopicsResponse:
		return r.Topics[0].ErrorCode
	case *kmsg.DeleteTopicsResponse:
		return r.Topics[0].ErrorCode
	case *kmsg.CreatePartitionsResponse:
		return r.Topics[0].ErrorCode
	case *kmsg.ProduceResponse:
		return r.Topics[0].Partitions[0].ErrorCode
	case *kmsg.FetchResponse:
		return r.Topics[0].Partitions[0].ErrorCode
	case *kmsg.DeleteRecordsResponse:
		return r.Topics[0].Partitions[0].ErrorCode
	case *kmsg.AlterPartitionAssignmentsResponse:
		if r.ErrorCode != 0 {
			return r.ErrorCode
		}
		return r.Topics[0].Partitions[0].ErrorCode
	case *kmsg.IncrementalAlterConfigsResponse:
		return r.Resources[0].ErrorCode
	case *kmsg.FindCoordinatorResponse:
		return r.ErrorCode
	case *kmsg.InitProducerIDResponse:
		return r.ErrorCode
	}
	return response.(*kmsg.EndTxnResponse).ErrorCode
}
