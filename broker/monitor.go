package broker

import (
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/stats"
	"odradek/core/task"
	"odradek/core/wire"
	"odradek/replica/storage"
)

const (
	// A wait is logged once it has lasted longWait, and again every waitReminder. If it is
	// expected, only the reminders are warnings.
	longWait     = 5 * time.Second
	waitReminder = 30 * time.Second
)

// Names of the tasks that start and stop a node.
const (
	startTask = "start the node"
	stopTask  = "stop the node"
)

// Monitor logs the cause of a shard's long waits. It samples the shard's state and changes none of
// it, so it costs the data path nothing and does not alter a simulated run. Its methods are called
// on the shard's thread, between tasks.
//
// Sampling keeps timers off the data path, but a long wait is logged 1 to 2 s late.
type Monitor struct {
	shard *Shard
	// checked is the time of the previous Check.
	checked kafka.Instant
	// requests is the set of API names. A task that handles a request is named after its API.
	requests map[string]bool

	lifecycle, quorum, fenced      wait
	metadataCommit, metadataReplay wait
	unavailable                    unavailableWaits
	partitions                     partitionWaits
	// journals is indexed by log directory.
	journals []journalWaits
}

// NewMonitor returns a monitor for a shard that Boot has returned.
func NewMonitor(s *Shard) *Monitor {
	m := &Monitor{shard: s, checked: s.ctx.World.Loop.Now(), requests: map[string]bool{},
		journals: make([]journalWaits, len(s.store.All))}
	for _, api := range append(wire.Table(), wire.PeerTable()...) {
		m.requests[kmsg.NameForKey(api.Key)] = true
	}
	m.Check()
	return m
}

// Check takes a sample. Call it about once a second.
func (m *Monitor) Check() {
	s := m.shard
	if s.ctx.Index() == 0 {
		m.checkLifecycle()
	}
	if !s.ctx.Stopping {
		m.checkQuorum()
		m.checkMetadata()
		m.checkRequests()
		m.unavailable.check(s)
		m.partitions.check(s)
	}
	for i, d := range s.store.All {
		m.journals[i].check(s, d)
	}
	m.checked = s.ctx.World.Loop.Now()
}

// NotReady returns the reason why clients should not use the node, or "" if it is ready. Call it
// only on the monitor of shard 0.
func (m *Monitor) NotReady() string {
	s := m.shard
	failed := slices.IndexFunc(s.store.All, func(d *storage.Dir) bool { return d.Failed() != nil })
	switch stalled := slices.IndexFunc(s.store.All, (*storage.Dir).IsStalled); {
	case s.stopRequested:
		return "shutting down: " + s.shutdownStage()
	case !s.ctx.Serving:
		return "starting: " + s.StartupStage()
	case failed >= 0:
		return fmt.Sprintf("log directory %s has failed", s.store.All[failed].Path)
	case stalled >= 0:
		d := s.store.All[stalled]
		return fmt.Sprintf("log directory %s is %v", d.Path, d.State())
	case s.ctx.MetadataStalled:
		return "cannot apply metadata"
	case m.quorum.logged && !s.cluster.Quorum().HasLeader():
		return "no quorum leader"
	case s.cluster.IsFenced():
		return "fenced by the controller"
	}
	return ""
}

// Stalls returns the gauges for stalled log directories and metadata. Unlike Shard.Snapshots, it
// does not wait for other shards. Call it only on the monitor of shard 0.
func (m *Monitor) Stalls() (into stats.Snapshot) {
	s := m.shard
	for _, d := range s.store.All {
		var labels []string
		if len(s.store.All) > 1 {
			labels = []string{"directory", d.Path}
		}
		into.Add(stats.One(d.IsStalled()), "odradek_disk_stalled", labels...)
	}
	into.Add(stats.One(s.ctx.MetadataStalled), "odradek_metadata_stalled")
	return into
}

// StartupStage describes the current phase of startup. Call it on shard 0, between tasks.
func (s *Shard) StartupStage() string {
	switch {
	case s.member.DiscoveryError() != nil:
		return s.member.DiscoveryError().Error()
	case !s.identified:
		return "reading meta.properties or contacting the nodes to join"
	case s.store.Metadata.Journal == nil:
		return "replaying the journal and recovering logs"
	}
	return s.cluster.StartupStage()
}

func (s *Shard) shutdownStage() string {
	if s.ctx.Stopping {
		return "flushing and closing logs"
	}
	return "waiting for the controller to move leadership to other nodes"
}

func (m *Monitor) checkLifecycle() {
	s := m.shard
	if !m.lifecycle.due(s.ctx.World, s.stopRequested || !s.ctx.Serving) {
		return
	}
	message, name, stage := "startup is waiting", startTask, s.StartupStage()
	if s.stopRequested {
		message, name, stage = "shutdown is waiting", stopTask, s.shutdownStage()
	}
	attrs := []any{"cause", stage}
	for _, w := range s.ctx.World.Loop.Waits(0) {
		if w.Task == name {
			attrs = append(attrs, "blocked_on", blockedOn(w))
		}
	}
	m.lifecycle.expected = true // other nodes may be starting or stopping too
	m.lifecycle.log(s.ctx.World, message, attrs...)
}

func (m *Monitor) checkQuorum() {
	s, q := m.shard, m.shard.cluster.Quorum()
	if q == nil {
		return
	}
	if m.quorum.due(s.ctx.World, !q.HasLeader()) {
		var voters []kafka.BrokerID
		stopped := 0
		for _, v := range q.Voters() {
			voters = append(voters, v.ID)
			if b := s.ctx.Image.Broker(v.ID); b != nil && b.InControlledShutdown {
				stopped++
			}
		}
		m.quorum.expected = !s.ctx.Serving || 2*stopped >= len(voters)
		m.quorum.log(s.ctx.World, "no quorum leader", "voters", voters, "epoch", q.Epoch(),
			"remedy", "start a majority of the voters and check that this node can reach them")
	}
	if m.fenced.due(s.ctx.World, s.ctx.Serving && !s.stopRequested && s.cluster.IsFenced()) {
		m.fenced.log(s.ctx.World, "this broker is fenced",
			"cause", "the controller receives no heartbeats, or this broker's metadata lags or stalls")
	}
}

func (m *Monitor) checkMetadata() {
	s, loaded := m.shard, m.shard.cluster.LoadedImage()
	if loaded == nil || !s.ctx.Serving {
		return
	}
	at := s.cluster.Offsets()
	applied, committed := at.Applied, at.Committed
	if m.metadataReplay.stalled(s.ctx.World, applied < loaded.Provenance().LastOffset,
		int64(applied)) {
		m.metadataReplay.log(s.ctx.World, "metadata is not applied yet", "offset", applied,
			"cause", "a shard is opening, truncating or deleting partitions")
	}
	if m.metadataCommit.stalled(s.ctx.World, s.cluster.IsActiveController() && committed < at.End,
		int64(committed)) {
		m.metadataCommit.log(s.ctx.World, "metadata is not committed yet", "offset", committed,
			"cause", "a majority of the voters has not flushed it")
	}
}

// journalWaits tracks the waits for the journal of one log directory.
type journalWaits struct{ commit, space wait }

func (w *journalWaits) check(s *Shard, d *storage.Dir) {
	j, appends := d.Journal, s.produce.WaitingAppends(d)
	if j == nil || d.Failed() != nil {
		return
	}
	if w.commit.stalled(s.ctx.World, j.Committed() < j.Appended(), int64(j.Committed())) {
		w.commit.log(s.ctx.World, "journal commit is waiting for the disk", "shard", s.ctx.Index(),
			"staged_bytes", j.Stats().StagedBytes, "disk_full", d.Disk.Full(), "directory", d.Path)
	}
	if w.space.stalled(s.ctx.World, appends > 0, int64(j.Appended())) {
		w.space.log(s.ctx.World, "appends are waiting for journal space", "shard", s.ctx.Index(),
			"appends", appends, "disk_full", d.Disk.Full(), "directory", d.Path)
	}
}

// blockedOn describes to an operator what a task is waiting for. Request and startup tasks sleep
// only between retries, so a sleeping task is reported as waiting for a retry.
func blockedOn(w task.Wait) string {
	if w.Reason != task.Sleeping {
		return w.Reason
	}
	return "a retry: the controller or another node is unavailable"
}

// checkRequests logs each request whose waiting time has passed longWait since the previous check.
// It does not cover Produce, Fetch and OffsetCommit, which usually run without a task.
func (m *Monitor) checkRequests() {
	world := m.shard.ctx.World
	elapsed := world.Loop.Now().Since(m.checked)
	for _, w := range world.Loop.Waits(longWait) {
		if !m.requests[w.Task] || w.Age-elapsed >= longWait {
			continue
		}
		log, reason := world.Log.Warn, blockedOn(w)
		if w.Task == kmsg.JoinGroup.Name() {
			log, reason = world.Log.Info, "the other members of the group"
		}
		log("request is waiting", "request", w.Task, "blocked_on", reason, "waited", w.Age)
	}
}

// wait tracks one condition over successive samples.
type wait struct {
	active, logged bool
	since, next    kafka.Instant
	// expected is set if the condition is part of a routine start or stop, unless it lasts.
	expected bool
	// message is the last message logged. position is the value last passed to stalled.
	message  string
	position int64
}

// due records whether the condition currently holds, and reports whether the caller should call log
// now. When a condition that was logged stops holding, due itself logs "wait ended".
func (w *wait) due(world *env.World, waiting bool) bool {
	now := world.Loop.Now()
	if !waiting {
		if w.logged {
			world.Log.Info("wait ended", "event", w.message, "waited", now.Since(w.since))
		}
		w.active, w.logged = false, false
	} else if !w.active {
		w.active, w.since, w.next = true, now, now.Plus(longWait)
	}
	return w.active && now >= w.next
}

// stalled is like due, for a queue that may never be empty. A change of position counts as progress
// and ends the wait.
func (w *wait) stalled(world *env.World, pending bool, position int64) bool {
	if position != w.position {
		w.position = position
		w.due(world, false)
	}
	return w.due(world, pending)
}

func (w *wait) log(world *env.World, message string, attrs ...any) {
	now := world.Loop.Now()
	log := world.Log.Warn
	if w.expected && !w.logged {
		log = world.Log.Info
	}
	w.logged, w.message, w.next = true, message, now.Plus(waitReminder)
	log(message, append([]any{"waited", now.Since(w.since)}, attrs...)...)
}
