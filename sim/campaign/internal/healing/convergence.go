package healing

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	protocol "odradek/core/protocol/healing"
	"odradek/core/protocol/healing/healingconfig"
	"odradek/core/task"
	"odradek/sim/campaign/internal/harness"
)

const (
	// healTimeout bounds the whole of healing. harness.ConvergenceTimeout bounds each pause in it.
	healTimeout = 2 * time.Minute
	// quietPolls is the number of consecutive intervals for which a cluster must be healed.
	quietPolls = 3
	// oldSizeIntervals is how long plans may use the size that a partition had before its move.
	oldSizeIntervals = 8
)

// awaitHealed runs a cluster without faults or clients until the healer has finished.
func (w *Workload) awaitHealed() {
	r, c := w.run, w.checker
	if w.inspector == nil {
		w.inspector = r.AddScripted("inspector")
	}
	r.World.ResetSilentConnections()
	began := r.World.Now()
	liftsLimit := w.draw.OneIn(2)
	for quiet := 0; quiet < quietPolls && r.World.Failure() == nil; {
		r.World.RunFor(c.settings.Interval)
		c.steady = r.World.Now().Since(began) > reportIntervals*c.settings.Interval
		c.sampleSizes()
		var status *protocol.Status
		w.inspector.Do("the status is read", func(t *task.Task) {
			w.liftRestrictions(t, liftsLimit)
			status = w.readStatus(t)
		})
		broken, problem := w.unfinished(status)
		now := r.World.Now()
		switch {
		case problem == "":
			quiet++
		case now.Since(began) > healTimeout:
			c.fail(settlesRule, "moves still start after %v: %s", healTimeout, problem)
			return
		case now.Since(max(began, c.movedAt)) > harness.ConvergenceTimeout:
			c.fail(broken, "no move has started for %v: %s", harness.ConvergenceTimeout, problem)
			return
		default:
			quiet = 0
		}
	}
	c.steady = false
}

// awaitCurrentSizes runs a healed cluster until the healer has acted on the last change of sizes.
func (w *Workload) awaitCurrentSizes() {
	world, c := w.run.World, w.checker
	lag := oldSizeIntervals * c.settings.Interval
	c.sampleSizes()
	for world.Now().Since(c.resizedAt) < lag && world.Failure() == nil {
		w.awaitHealed()
	}
}

// liftRestrictions removes the settings that stop or slow all moves. A pause must end by itself.
func (w *Workload) liftRestrictions(t *task.Task, liftsLimit bool) {
	img := w.checker.log.Image
	set := func(name, value string) {
		if clusterSetting(img, name) != value {
			w.configure(t, w.inspector, setting{image.ClusterResource(), name, value})
		}
	}
	if mode := w.checker.mode(img); mode == healingconfig.Off || mode == healingconfig.Plan {
		set(healingconfig.Mode, "")
	}
	if liftsLimit && isMassFailure(img) {
		set(healingconfig.FailedMax, "100")
	}
	set(config.LeaderThrottledRate, "")
	set(config.FollowerThrottledRate, "")
}

// readStatus returns nil if no active controller responds.
func (w *Workload) readStatus(t *task.Task) *protocol.Status {
	q := &kmsg.DescribeQuorumRequest{Version: 2, Topics: []kmsg.DescribeQuorumRequestTopic{{
		Topic: kafka.MetadataTopic, Partitions: make([]kmsg.DescribeQuorumRequestTopicPartition, 1)}}}
	protocol.RequestStatus(q)
	if reply, ok := harness.Request(t, w.inspector.Client.Any(t), q); ok {
		return protocol.ReadStatus(reply)
	}
	return nil
}

// unfinished describes what the healer has yet to do, or returns "".
func (w *Workload) unfinished(status *protocol.Status) (rule, string) {
	c := w.checker
	if status == nil {
		return healsRule, "the controller returns no status"
	}
	if c.log.Next <= w.run.NewestImage().Provenance().LastOffset {
		return healsRule, fmt.Sprintf("no voter's files have the metadata at offset %d", c.log.Next)
	}
	for _, n := range w.run.Cluster.Brokers {
		if serves := len(n.Shards()) > 0; serves != isActive(c.log.Image, n.ID) {
			return healsRule, n.Name() + " has yet to be fenced or unfenced"
		}
	}
	a := audit{c, c.log.Image, status}
	if problem := a.unrepaired(); problem != "" {
		return healsRule, problem + a.describeStatus()
	}
	if problem := a.unsettled(); problem != "" {
		return settlesRule, problem + a.describeStatus()
	}
	for _, o := range status.Obstacles {
		w.run.Sometimes(siteObstacle+string(o.Kind), true)
	}
	return rule{}, ""
}
