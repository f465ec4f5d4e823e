package harness

import (
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
	"odradek/sim/campaign/internal/shape"
)

// MayBeRemote reports whether a replica may have to read an offset from the object store.
func (r *Run) MayBeRemote(topic string, partition int32, offset kafka.Offset) bool {
	return r.Bucket != nil && r.Cluster.Any(func(n *Node) bool {
		one := n.Replica(topic, kafka.Partition(partition))
		return one == nil && !n.Serves() || one != nil && offset < one.Log.LocalStartOffset()
	})
}

// RemoteWait returns how long a request may wait for the object store. It is 0 for one that needs
// only local records, which is how the checks of delays cover O-Isolated.
func (r *Run) RemoteWait(request kmsg.Request) time.Duration {
	if r.Bucket == nil {
		return 0
	}
	switch request := request.(type) {
	case *kmsg.DeleteRecordsRequest:
		for _, t := range request.Topics {
			if r.Shape.IsRepartition(t.Topic) {
				return min(kafka.Milliseconds(int64(request.TimeoutMillis))/2, time.Second)
			}
		}
	case *kmsg.ShareFetchRequest:
		return r.Shape.Lifetime(shape.RemoteFetchWait)
	case *kmsg.FetchRequest:
		remote := request.SessionEpoch > 0 // the request omits most offsets
		for _, t := range request.Topics {
			for _, p := range t.Partitions {
				remote = remote || r.MayBeRemote(t.Topic, p.Partition, kafka.Offset(p.FetchOffset))
			}
		}
		if remote {
			return r.Shape.Lifetime(shape.RemoteFetchWait)
		}
	case *kmsg.ListOffsetsRequest:
		for _, t := range request.Topics {
			for _, p := range t.Partitions {
				if at := kafka.Timestamp(p.Timestamp); at != kafka.LatestTimestamp &&
					at != kafka.EarliestTimestamp && r.MayBeRemote(t.Topic, p.Partition, 0) {
					return listTimeout(request, r.Shape.Lifetime(shape.RemoteListTimeout))
				}
			}
		}
	}
	return 0
}

func listTimeout(request *kmsg.ListOffsetsRequest, setting time.Duration) time.Duration {
	if request.Version >= 10 && request.TimeoutMillis > 0 {
		return kafka.Milliseconds(int64(request.TimeoutMillis))
	}
	return setting
}

// IsCacheFile reports whether a file holds a downloaded segment. It has no name while in use.
func IsCacheFile(name string) bool { return strings.Contains(name, "odradek.remote-cache-") }

// storeRecovery is how long a broker may keep failing remote reads after the store's last fault.
const storeRecovery = 2 * time.Second

// StoreSlowUntil returns the time by which the brokers have recovered from the store's faults.
func (r *Run) StoreSlowUntil() kafka.Instant {
	if r.Bucket == nil || r.Bucket.DisturbedUntil == 0 {
		return 0
	}
	return r.Bucket.DisturbedUntil.Plus(storeRecovery)
}

// RecoversTiered reports whether the leader of a tiered partition must read the store before it
// serves.
func (r *Run) RecoversTiered() bool {
	if r.Bucket == nil {
		return false
	}
	view := controller.View{Image: r.NewestImage()}
	for topic := range view.Image.Topics() {
		for _, p := range topic.Partitions() {
			if p.RecoveryState == record.Recovering && view.IsTiered(topic.Name) {
				return true
			}
		}
	}
	return false
}

// MayRejectTiering reports whether an error may mean that a voter, which has not registered yet or
// was unregistered, is not known to have an object store.
func (r *Run) MayRejectTiering(code kafka.ErrorCode) bool {
	return code == kafka.ErrInvalidConfig && r.Bucket != nil && r.Shape.Nodes > 1 &&
		(!r.TopicsCreated || r.Cluster.Any(func(n *Node) bool { return n.HaltCauses.Unregistered }))
}
