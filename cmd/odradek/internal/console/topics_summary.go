package console

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"odradek/client/admin"
	"odradek/cmd/odradek/internal/console/web"
)

const (
	// topicFirstWait is how long a page load waits for offsets and sizes. A live update adds them
	// later.
	topicFirstWait = 150 * time.Millisecond
	// leaderTimeout limits the requests for offsets and sizes, so that a hung leader does not hold up
	// the values from the other leaders for long.
	leaderTimeout = 3 * time.Second
)

// topicSummary aggregates the partitions of a topic.
type topicSummary struct {
	kadm.TopicDetail
	// ReplicasMin and ReplicasMax omit the replicas that a reassignment is adding.
	ReplicasMin, ReplicasMax int
	// Electable counts the partitions whose preferred leader is an in-sync follower.
	Offline, UnderReplicated, Electable int
	Records, Bytes                      total
	// Remote is the size in remote storage. It is valid if Tiered is set.
	Remote total
	Tiered bool
}

// total is a sum over partitions. Sum is -1 if no value is known, and a lower bound if Partial.
type total struct {
	Sum     int64
	Partial bool
}

func (t *total) add(n int64) {
	if n < 0 {
		t.Partial = true
	} else {
		t.Sum = max(t.Sum, 0) + n
	}
}

// Prefix returns "≥ " if Sum is only a lower bound, and otherwise "".
func (t total) Prefix() string {
	if t.Partial && t.Sum >= 0 {
		return "≥ "
	}
	return ""
}

func summarizeTopic(t kadm.TopicDetail, additions admin.Additions) *topicSummary {
	s := &topicSummary{TopicDetail: t, Records: total{Sum: -1}, Bytes: total{Sum: -1},
		Remote: total{Sum: -1}, ReplicasMin: additions.ReplicationFactor(t)}
	for _, p := range t.Partitions {
		s.ReplicasMax = max(s.ReplicasMax, len(additions.Original(p)))
		if p.Leader < 0 {
			s.Offline++
		} else if additions.IsUnderReplicated(p) {
			s.UnderReplicated++
		}
		if slices.Index(p.Replicas, p.Leader) > 0 && slices.Contains(p.ISR, p.Replicas[0]) {
			s.Electable++
		}
	}
	return s
}

func (s *topicSummary) healthy() bool { return s.Err == nil && s.Offline+s.UnderReplicated == 0 }

// extents holds the offsets and sizes for a page. Pending means that they were not ready in time.
type extents struct {
	*admin.LogExtents
	Pending bool
	// Tiered is set if any of the topics is tiered.
	Tiered bool
}

// SizesDenied reports whether the user may not describe log directories.
func (e extents) SizesDenied() bool { return errors.Is(e.SizeErr, kerr.ClusterAuthorizationFailed) }

// measureTopic fills in the totals of the topics. If wait is false and that takes longer than
// topicFirstWait, it returns a pending result instead.
func measureTopic(r *web.Request, wait bool, topics ...*topicSummary) extents {
	details := kadm.TopicDetails{}
	for _, t := range topics {
		details[t.Topic] = t.TopicDetail
	}
	client, result := r.Client(), make(chan *admin.LogExtents, 1)
	// This goroutine may outlive the HTTP request. It does not use that request's context, because
	// cancelling a Kafka request closes a connection that others share.
	go func() {
		ctx, cancel := context.WithTimeout(client.Context(), leaderTimeout)
		defer cancel()
		result <- admin.DescribeLogs(ctx, client, details)
	}()
	var slow <-chan time.Time
	if !wait {
		slow = time.After(topicFirstWait)
	}
	select {
	case logs := <-result:
		if logs.OffsetErr != nil {
			client.ForceMetadataRefresh() // the leader may have a new address
		}
		measured := extents{LogExtents: logs}
		for _, t := range topics {
			for p := range t.Partitions {
				log := logs.Of(t.Topic, p)
				t.Records.add(log.Records())
				t.Bytes.add(log.Bytes)
				t.Remote.add(log.RemoteBytes())
				t.Tiered = t.Tiered || log.Tiers != nil
			}
			measured.Tiered = measured.Tiered || t.Tiered
		}
		return measured
	case <-slow:
		return extents{LogExtents: &admin.LogExtents{}, Pending: true}
	}
}
