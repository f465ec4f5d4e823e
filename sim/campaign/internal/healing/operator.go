package healing

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	protocol "odradek/core/protocol/healing"
	"odradek/core/protocol/healing/healingconfig"
	"odradek/core/task"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
)

// operator is the only client that reassigns partitions or changes the healer's settings. It
// announces each request to the checker, which attributes all other changes to the healer.
type operator struct {
	*harness.Actor
	*Workload
	// habits are the actions that this run uses.
	habits []func(*task.Task, *chance.Stream)
	// hasGrown is set once growBallast has sent its request.
	hasGrown bool
}

func (w *Workload) newOperator(a *harness.Actor) harness.Role {
	o := &operator{Actor: a, Workload: w}
	a.ThinkTime = 150 * time.Millisecond
	a.Prepare = o.loadBallast
	for _, action := range []func(*task.Task, *chance.Stream){o.reassign, o.reassign, o.cancel,
		o.cancel, o.unpin, o.exclude, o.cordon, o.pause, o.changeMode, o.throttle} {
		if w.draw.OneIn(3) {
			o.habits = append(o.habits, action)
		}
	}
	if draw := chance.New(w.run.Shape.Seed, "move limit"); draw.OneIn(3) {
		o.habits = append(o.habits, o.limitMoves, o.limitMoves)
	}
	return o
}

// Step implements harness.Role.
func (o *operator) Step(t *task.Task, op *chance.Stream) {
	if !o.active {
		return
	}
	o.growBallast(t)
	if i := int(op.Below(16)); i < len(o.habits) {
		o.habits[i](t, op)
	}
}

// drawPartition prefers one that is being reassigned. It omits the topics whose names are reused.
func (o *operator) drawPartition(op *chance.Stream) partition {
	var all, moving []partition
	for p := range partitions(o.checker.log.Image) {
		if known := o.Run.Ledger.Named(p.topic); known != nil && known.Temporary {
			continue
		}
		all = append(all, p)
		if p.isReassigning() {
			moving = append(moving, p)
		}
	}
	if len(moving) > 0 && !op.OneIn(4) {
		return oneOf(op, moving)
	}
	return oneOf(op, all)
}

func (o *operator) reassign(t *task.Task, op *chance.Stream) {
	var replicas []kafka.BrokerID
	for count := oneOf(op, []int{2, 3, 3}); len(replicas) < count; {
		if id := oneOf(op, o.Run.Cluster.Brokers).ID; !slices.Contains(replicas, id) {
			replicas = append(replicas, id)
		}
	}
	o.alter(t, o.drawPartition(op), replicas)
}

func (o *operator) cancel(t *task.Task, op *chance.Stream) {
	if p := o.drawPartition(op); p.isReassigning() {
		o.alter(t, p, nil)
	}
}

// alter requests an assignment, or a cancellation if replicas is nil.
func (o *operator) alter(t *task.Task, p partition, replicas []kafka.BrokerID) {
	var ids []int32
	for _, id := range replicas {
		ids = append(ids, int32(id))
	}
	q := harness.Reassignment(0, p.topic, int32(p.id.Partition), ids)
	sent := o.checker.orders.send(p.id, replicas)
	reply, ok := harness.Request(t, o.Client.Any(t), q)
	if ok && reply.ErrorCode == 0 && reply.Topics[0].Partitions[0].ErrorCode == 0 {
		o.checker.orders.confirm(sent)
	}
}

func (o *operator) unpin(t *task.Task, _ *chance.Stream) {
	q := kmsg.NewPtrAlterPartitionAssignmentsRequest()
	q.TimeoutMillis = harness.AdminTimeoutMillis
	protocol.MarkUnpin(q)
	o.checker.orders.unpinsInFlight++
	if reply, ok := harness.Request(t, o.Client.Any(t), q); ok && reply.ErrorCode == 0 {
		o.checker.orders.confirmUnpin()
	}
}

func (o *operator) exclude(t *task.Task, op *chance.Stream) {
	name := healingconfig.ExcludedBrokers
	value := fmt.Sprint(oneOf(op, o.Run.Cluster.Brokers).ID)
	if op.OneIn(2) {
		name = healingconfig.ExcludedTopics
		value = oneOf(op, []string{ballastTopic, "stable-*"})
	}
	if op.OneIn(3) {
		value = ""
	}
	o.configure(t, o.Actor, setting{image.ClusterResource(), name, value})
}

// cordon never takes a broker's last directory, so that the clients can still create topics.
func (o *operator) cordon(t *task.Task, op *chance.Stream) {
	if n := oneOf(op, o.Run.Cluster.Brokers); len(n.LogDirs) > 1 {
		s := setting{image.BrokerResource(n.ID), config.CordonedLogDirs, oneOf(op, n.LogDirs).Path}
		harness.Call(t, o.Client.Broker(t, n.ID), s.request())
	}
}

func (o *operator) pause(t *task.Task, op *chance.Stream) {
	millis := fmt.Sprint(200 + op.Below(1500))
	o.configure(t, o.Actor, setting{image.ClusterResource(), healingconfig.Pause, millis})
}

func (o *operator) changeMode(t *task.Task, op *chance.Stream) {
	mode := oneOf(op, []string{healingconfig.Off, healingconfig.Plan, healingconfig.Repair,
		healingconfig.Balance, ""})
	o.configure(t, o.Actor, setting{image.ClusterResource(), healingconfig.Mode, mode})
}

// limitMoves lowers the limit below the number of running moves, or else restores it.
func (o *operator) limitMoves(t *task.Task, _ *chance.Stream) {
	limit := ""
	if running := len(runningMoves(o.checker.log.Image)); running > 1 {
		limit = fmt.Sprint(running / 2)
	}
	o.configure(t, o.Actor, setting{image.ClusterResource(), healingconfig.MovesMax, limit})
}

// throttle sets one of Kafka's throttles on the ballast.
func (o *operator) throttle(t *task.Task, op *chance.Stream) {
	rate := oneOf(op, []string{config.LeaderThrottledRate, config.FollowerThrottledRate})
	replicas := strings.TrimSuffix(rate, "rate") + "replicas"
	o.configure(t, o.Actor, setting{image.TopicResource(ballastTopic), replicas, "*"})
	bytes := fmt.Sprint(16 << 10 << op.Below(5))
	o.configure(t, o.Actor, setting{image.ClusterResource(), rate, bytes})
}

// setting is a dynamic setting. An empty value means that it is not set.
type setting struct {
	resource    image.Resource
	name, value string
}

func (s setting) request() kmsg.Request {
	change := kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: s.name, Value: &s.value}
	if s.value == "" {
		change.Op = kmsg.IncrementalAlterConfigOpDelete
	}
	return &kmsg.IncrementalAlterConfigsRequest{Version: 1,
		Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
			ResourceType: kmsg.ConfigResourceType(s.resource.Type), ResourceName: s.resource.Name,
			Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{change}}}}
}

// configure sends one request, whose outcome the checker reads from the metadata.
func (w *Workload) configure(t *task.Task, a *harness.Actor, s setting) {
	w.checker.orders.settings[s] = true
	_, response := a.Call(t, s.request())
	reply, ok := response.(*kmsg.IncrementalAlterConfigsResponse)
	if !ok {
		return
	}
	code := kafka.ErrorCode(reply.Resources[0].ErrorCode)
	if code == kafka.ErrInvalidConfig || code == kafka.ErrInvalidRequest {
		a.Fail("setting %s=%s failed with %v", s.name, s.value, code)
	}
}
