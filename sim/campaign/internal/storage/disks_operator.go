package storage

import (
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/sim"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
	"odradek/sim/fault"
)

const (
	operatorPause = 40 * time.Millisecond
	// brokenTime is how long a disk typically stays broken.
	brokenTime = 400 * time.Millisecond
	// moveTime is the typical duration of a move. Faults that target a move fire within about that
	// time.
	moveTime = 15 * time.Millisecond
)

// operator changes the disks and the placement of replicas while the other clients run.
type operator struct{ *harness.Actor }

func newOperator(a *harness.Actor) harness.Role {
	a.ThinkTime, a.ShortTimeouts = operatorPause, true
	a.TakesCues = true
	return operator{a}
}

// Step implements harness.Role.
func (o operator) Step(t *task.Task, op *chance.Stream) {
	if o.Run.Healed {
		return
	}
	n := oneOf(op, o.Run.Cluster.Brokers)
	if o.Cue != nil && slices.Contains(o.Run.Cluster.Brokers, o.Cue.Node) {
		n = o.Cue.Node
	}
	switch op.Below(40) {
	case 0:
		o.breakDisk(n, oneOf(op, n.LogDirs), op)
	case 1:
		o.rearrange(n, op)
	case 2, 3:
		o.Call(t, throttleRequest(new(fmt.Sprint(20_000<<op.Below(10)))))
	default:
		o.move(t, n, op)
	}
}

// after schedules do to run after d, from the simulator instead of on a node. It skips do if the
// faults have ended by then.
func (o operator) after(d time.Duration, do func()) {
	o.Run.World.RunAt(o.Run.World.Now().Plus(d), func() {
		if !o.Run.Healed {
			do()
		}
	})
}

// brokenDiskFaults returns the kinds of errors that a broken disk returns.
func brokenDiskFaults() []fault.Kind {
	return []fault.Kind{fault.DiskSyncError, fault.DiskWriteError, fault.DiskReadError}
}

// breakDisk breaks a disk for a while, in runs that allow a disk to drop dirty pages.
func (o operator) breakDisk(n *harness.Node, dir sim.LogDir, op *chance.Stream) {
	if p := o.Run.World.Plan(); !p.On(fault.DiskSyncError) && !p.On(fault.DiskWritebackError) {
		return
	}
	readable, lasts := op.OneIn(2), op.Tail(brokenTime)
	o.after(op.Tail(moveTime), func() {
		o.Run.WithFaults(func() { dir.Disk.Break(readable) }, brokenDiskFaults()...)
		o.after(lasts, dir.Disk.Repair)
	})
}

// rearrange restarts a node with its directories in another order, and perhaps one more.
func (o operator) rearrange(n *harness.Node, op *chance.Stream) {
	if !o.Run.Shape.Allows(fault.NodeKill) {
		return
	}
	o.after(0, func() {
		dirs := slices.Concat(n.LogDirs[1:], n.LogDirs[:1])
		if len(dirs) < logDirsMax && op.OneIn(2) {
			dirs = slices.Insert(dirs, int(op.Below(uint64(len(dirs)+1))), newDisk(n))
		}
		setLogDirs(n, dirs)
		Restart(n, shape.Kill)
	})
}

// move starts, redirects or cancels a move, and sometimes injects a fault into it.
func (o operator) move(t *task.Task, n *harness.Node, op *chance.Stream) {
	replicas := replicasOf(n)
	if len(replicas) == 0 {
		return
	}
	one, to := oneOf(op, replicas), oneOf(op, n.LogDirs)
	if moving := slices.IndexFunc(replicas, isBeingMoved); o.Cue != nil && moving >= 0 {
		one = replicas[moving]
	}
	code, responded := requestMove(t, o.Actor, n, one, to)
	if !responded || o.Run.Healed {
		return
	}
	switch code {
	case kafka.None:
	case kafka.ErrKafkaStorageError, kafka.ErrReplicaNotAvailable, kafka.ErrUnknownTopicOrPartition:
		return
	default:
		o.Fail("moving %s to %s on %s: %v", one.name(), to.Path, n.Name(), code)
	}
	switch op.Below(24) {
	case 0, 1, 2:
		n.AimAtOneOf(shape.MoveCrashPoints())
	case 3, 4:
		n.FailAtOneOf(shape.MoveCrashPoints())
	case 5:
		o.breakDisk(n, oneOf(op, append(n.Copies(one.name()), to)), op)
	case 6:
		if o.Run.World.Plan().On(fault.NodePowerLoss) {
			o.after(op.Tail(moveTime), func() { Restart(n, shape.PowerLoss) })
		}
	}
}

// isBeingMoved reports whether one of the node's directories holds an incomplete copy of a replica.
func isBeingMoved(one disksReplica) bool {
	for _, dir := range one.node.LogDirs {
		for _, name := range dir.Disk.Names("") {
			topic, index, _, ok := log.ParseMoveDir(name)
			if ok && topic == one.topic && index == one.index {
				return true
			}
		}
	}
	return false
}

// requestMove sends AlterReplicaLogDirs for one replica.
func requestMove(t *task.Task, a *harness.Actor, n *harness.Node, one disksReplica,
	to sim.LogDir) (code kafka.ErrorCode, responded bool) {
	request := &kmsg.AlterReplicaLogDirsRequest{Version: 2,
		Dirs: []kmsg.AlterReplicaLogDirsRequestDir{{Dir: to.Path,
			Topics: []kmsg.AlterReplicaLogDirsRequestDirTopic{
				{Topic: one.topic, Partitions: []int32{int32(one.index)}}}}}}
	reply, responded := callNode(t, a, n, request).(*kmsg.AlterReplicaLogDirsResponse)
	if !responded {
		return kafka.None, false
	}
	return kafka.ErrorCode(reply.Topics[0].Partitions[0].ErrorCode), true
}

// callNode sends a request to one broker. It returns nil if that broker has not responded.
func callNode(t *task.Task, a *harness.Actor, n *harness.Node, request kmsg.Request) kmsg.Response {
	_, response := harness.Call(t, a.Client.Broker(t, n.ID), request)
	return response
}

// throttleRequest sets the rate of moves on all brokers. Nil removes the limit.
func throttleRequest(rate *string) kmsg.Request {
	return harness.AlterConfig(1, kmsg.ConfigResourceTypeBroker, "", config.AlterLogDirsRate, rate)
}
