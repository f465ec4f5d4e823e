package checks

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/client"
)

// WatchResponses checks the errors in every response that an actor receives in a steady period; see
// harness.Run.SteadyFor.
func WatchResponses(r *harness.Run) {
	r.OnResponse(func(a *harness.Actor, call *client.Call, response kmsg.Response,
		latency time.Duration) {
		if r.WatchesSteady() {
			checkLeaderErrors(a, call, response, latency)
		}
	})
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
		transient := harness.IsTransientInCluster(code) || code == kafka.ErrKafkaStorageError
		if !transient || !r.SteadyFor(took) {
			return
		}
		if code == kafka.ErrNotEnoughReplicas && r.MayRejectProducer(call) {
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
