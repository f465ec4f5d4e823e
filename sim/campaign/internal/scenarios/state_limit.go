package scenarios

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
	"odradek/sim/client"
)

const (
	stateLimitOneIn   = 4
	stateLimitSetting = "client.state.max.bytes"
	// stateLimitPeriod is the typical time between two changes.
	stateLimitPeriod = 300 * time.Millisecond
	// lateRequestTime is how long a request without a response can outlast the faults.
	lateRequestTime = 5 * time.Second
)

// StateLimit is an operator who lowers and restores client.state.max.bytes during the faults, so
// that brokers reject new producers, transactional IDs, groups and fetch sessions.
type StateLimit struct {
	actor *harness.Actor
	draw  chance.Stream
	// inDoubt is set if a change has failed, and so may still take effect.
	inDoubt bool
}

// LimitState starts the operator in some runs, and otherwise returns nil.
func LimitState(r *harness.Run) *StateLimit {
	l := &StateLimit{draw: chance.New(r.Shape.Seed, "state limit")}
	if !allowsStateLimit(r.Shape) || !l.draw.OneIn(stateLimitOneIn) {
		return nil
	}
	r.StateLimitedUntil = check.Never
	r.OnResponse(retryRejections)
	l.actor = r.AddAuxiliary("state-limit", l.operate)
	return l
}

// allowsStateLimit excludes clients that predict responses, and runs that may lose the last change.
func allowsStateLimit(s *shape.Shape) bool {
	predicts := s.ModelClients+s.GroupFuzzers+s.Probers > 0 || s.Takeover != 0
	return !predicts && !s.BitRot && s.Workload != shape.LostWrites
}

func (l *StateLimit) operate(t *task.Task) {
	r := l.actor.Run
	for low := true; !r.Healed; low = !low {
		var value *string
		if low {
			value = new(fmt.Sprint(1 << l.draw.Below(15)))
		}
		if !l.set(t, value) {
			l.inDoubt = true
		}
		t.Sleep(min(l.draw.Tail(stateLimitPeriod), time.Second))
	}
	l.restore(t)
	if l.inDoubt {
		t.Sleep(lateRequestTime)
		l.restore(t)
	}
	r.StateLimitedUntil = check.Event(r.Recorder.Stamp())
	l.actor.Client.Close()
	l.actor.Done = true
}

// set changes the cluster's limit, or deletes it if value is nil, and reports success.
func (l *StateLimit) set(t *task.Task, value *string) bool {
	request := harness.AlterConfig(0, kmsg.ConfigResourceTypeBroker, "", stateLimitSetting, value)
	reply, ok := harness.Request(t, l.actor.Client.Any(t), request)
	return ok && reply.Resources[0].ErrorCode == 0
}

// restore deletes the limit, and waits until the nodes have applied that.
func (l *StateLimit) restore(t *task.Task) {
	for !l.set(t, nil) || l.actor.Run.Cluster.Any(hasStateLimit) {
		t.Sleep(stateLimitPeriod)
	}
}

func hasStateLimit(n *harness.Node) bool {
	for _, shard := range n.Shards() {
		view := controller.View{Image: shard.Metadata(), Static: n.Static}
		if _, source, _ := view.Layers().BrokerValue(stateLimitSetting); source == config.FromAllBrokers {
			return true
		}
	}
	return false
}

// AwaitEnd waits until the limit is restored. l may be nil.
func (l *StateLimit) AwaitEnd() {
	if l != nil {
		a := l.actor
		a.Run.Await("the state limit is restored", harness.StepTimeout, func() bool { return a.Done })
	}
}

// retryRejections replaces a coordinator's error for lack of memory while the limit may be low.
// Clients retry after the replacement, and the checkers require that the request had no effect.
func retryRejections(a *harness.Actor, call *client.Call, response kmsg.Response, _ time.Duration) {
	if !a.Run.MayLimitState(call) {
		return
	}
	replace := func(code *int16, rejection kafka.ErrorCode) {
		if kafka.ErrorCode(*code) == rejection {
			*code = int16(kafka.ErrCoordinatorLoadInProgress)
			a.Run.Sometimes("campaign: "+kmsg.NameForKey(response.Key())+" meets the state limit", true)
		}
	}
	switch r := response.(type) {
	case *kmsg.InitProducerIDResponse:
		replace(&r.ErrorCode, kafka.ErrThrottlingQuotaExceeded)
	case *kmsg.JoinGroupResponse:
		replace(&r.ErrorCode, kafka.ErrGroupMaxSizeReached)
	case *kmsg.ConsumerGroupHeartbeatResponse:
		replace(&r.ErrorCode, kafka.ErrGroupMaxSizeReached)
	case *kmsg.ShareGroupHeartbeatResponse:
		replace(&r.ErrorCode, kafka.ErrGroupMaxSizeReached)
	case *kmsg.StreamsGroupHeartbeatResponse:
		replace(&r.ErrorCode, kafka.ErrGroupMaxSizeReached)
	case *kmsg.OffsetCommitResponse:
		for _, t := range r.Topics {
			for i := range t.Partitions {
				replace(&t.Partitions[i].ErrorCode, kafka.ErrInvalidCommitOffsetSize)
			}
		}
	case *kmsg.TxnOffsetCommitResponse:
		for _, t := range r.Topics {
			for i := range t.Partitions {
				replace(&t.Partitions[i].ErrorCode, kafka.ErrInvalidCommitOffsetSize)
			}
		}
	}
}
