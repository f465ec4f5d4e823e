package invariants

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/rpc"
	"odradek/sim/client"
)

// replicationTimePerByte extends the latency limit for a Produce that queues behind a burst. It
// corresponds to 5 MB/s.
const replicationTimePerByte = 200 * time.Nanosecond

// With journal files of tinyJournalBytes, a few batches fill the journal, and a request may also
// have to wait for a checkpoint of all logs.
const tinyJournalBytes = 64 << 10

// responseChecker checks the latency and the errors of responses in steady periods; see
// harness.Run.SteadyFor.
type responseChecker struct {
	run      *harness.Run
	produced []producedBytes
	// movedAt is when a replica last switched to another log directory.
	movedAt kafka.Instant
}

// producedBytes is the size of a Produce request and the time of its response.
type producedBytes struct {
	at    kafka.Instant
	bytes int
}

// WatchResponses checks every response that an actor receives in a steady period.
func WatchResponses(r *harness.Run) {
	c := &responseChecker{run: r}
	r.OnEvent(func(_ *harness.Node, kind, _ string) {
		if kind == "replica moved" {
			c.movedAt = r.World.Now()
		}
	})
	r.OnResponse(func(a *harness.Actor, call *client.Call, response kmsg.Response,
		latency time.Duration) {
		if r.WatchesSteady() {
			c.checkLatency(a, call, latency)
			checkLeaderErrors(a, call, response, latency)
		}
	})
}

// checkLatency fails the run for a late response in a steady period.
func (c *responseChecker) checkLatency(a *harness.Actor, call *client.Call, latency time.Duration) {
	due := harness.LatencyMax
	if a.Run.Shape.Journal.FileBytes <= tinyJournalBytes {
		due += harness.LatencyMax
	}
	if c.run.World.Now().Since(c.movedAt) < latency {
		due += harness.LatencyMax // a directory switch pauses appends and partition changes
	}
	switch request := call.Request.(type) {
	case *kmsg.FetchRequest:
		due += time.Duration(max(0, request.MaxWaitMillis)) * time.Millisecond
	case *kmsg.ShareFetchRequest:
		due += time.Duration(max(0, request.MaxWaitMillis)) * time.Millisecond
	case *kmsg.ProduceRequest:
		due += c.queueing(request, latency)
	case *kmsg.JoinGroupRequest, *kmsg.SyncGroupRequest:
		return // these requests wait for other members; the group checks bound that wait
	}
	// On a single node, skip a connection that dates from before the faults ended, because it may
	// still be retransmitting.
	sound := call.Conn().Sound() || a.Run.Shape.Nodes > 1
	if latency > due && sound && !a.ExpectsDelays && a.Run.SteadyFor(latency) {
		a.Run.Violation("T-ResponseDue", "In a steady period responses arrive on time.", a.Name,
			"%s to broker %d took %v and was due after %v", kmsg.NameForKey(call.Request.Key()),
			call.Conn().Broker(), latency, due)
	}
}

// queueing records a completed Produce. It returns the time that followers may have needed to
// replicate all data produced during or just before the request.
func (c *responseChecker) queueing(request *kmsg.ProduceRequest,
	latency time.Duration) (d time.Duration) {
	done := producedBytes{at: c.run.World.Now()}
	if c.run.Shape.Nodes < 2 {
		return 0
	}
	for _, topic := range request.Topics {
		for _, p := range topic.Partitions {
			done.bytes += len(p.Records)
		}
	}
	c.produced = append(c.produced, done)
	for _, one := range c.produced {
		if done.at.Since(one.at) <= latency+harness.LatencyMax {
			d += time.Duration(one.bytes) * replicationTimePerByte
		}
	}
	return d
}

// checkLeaderErrors fails the run if a partition's leader returns a transient error for it in a
// steady period. Other brokers may return one, because the client's metadata can be stale.
func checkLeaderErrors(a *harness.Actor, call *client.Call, response kmsg.Response,
	took time.Duration) {
	r := a.Run
	if a.ExpectsErrors || r.Shape.Nodes < 2 {
		return
	}
	eachPartitionError(response, func(name string, id kafka.TopicID, index int32, raw int16) {
		code := kafka.ErrorCode(raw)
		transient := rpc.IsTransientInCluster(code) || code == kafka.ErrKafkaStorageError
		if !transient || !r.SteadyFor(took) {
			return
		}
		for topic := range r.NewestImage().Topics() {
			p := topic.Partition(kafka.Partition(index))
			if topic.Name != name && topic.ID != id || p == nil || p.Leader != call.Conn().Broker() {
				continue
			}
			if code == kafka.ErrNotEnoughReplicas && len(p.Replicas) == 1 {
				continue // expected: the partition has fewer replicas than min.insync.replicas
			}
			r.Violation("T-NoTransientErrors", "In a steady period a leader returns no transient errors.",
				a.Name, "%s-%d: leader %d responds to %s with %v", topic.Name, index, p.Leader,
				kmsg.NameForKey(call.Request.Key()), code)
		}
	})
}

// eachPartitionError calls visit with the topic name, topic ID, index and error code of each
// partition in a Produce, Fetch, ListOffsets or DeleteRecords response. Either the name or the ID
// is set.
func eachPartitionError(response kmsg.Response, visit func(string, kafka.TopicID, int32, int16)) {
	switch r := response.(type) {
	case *kmsg.ProduceResponse:
		for _, t := range r.Topics {
			for _, p := range t.Partitions {
				visit(t.Topic, t.TopicID, p.Partition, p.ErrorCode)
			}
		}
	case *kmsg.FetchResponse:
		for _, t := range r.Topics {
			for _, p := range t.Partitions {
				visit(t.Topic, t.TopicID, p.Partition, p.ErrorCode)
			}
		}
	case *kmsg.ListOffsetsResponse:
		for _, t := range r.Topics {
			for _, p := range t.Partitions {
				visit(t.Topic, kafka.TopicID{}, p.Partition, p.ErrorCode)
			}
		}
	case *kmsg.DeleteRecordsResponse:
		for _, t := range r.Topics {
			for _, p := range t.Partitions {
				visit(t.Topic, kafka.TopicID{}, p.Partition, p.ErrorCode)
			}
		}
	}
}
