package kraft

import (
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/peer"
	"odradek/core/protocol/dirstate"
	"odradek/core/protocol/walltime"
	"odradek/core/task"
	"odradek/replica/storage"
)

// A broker reports its impaired directories in its heartbeats, and the controller moves leadership
// and ISR membership away from them. A broker that cannot apply metadata would not see those
// changes, so it withdraws from service:
//
//	metadata stalls -> request fencing -> fenced: disconnect clients, which would get stale data
//	metadata is applied again, including the fencing -> accept clients, request unfencing

// metadataProgress is the state of CheckProgress.
type metadataProgress struct {
	// applied is the offset that all shards had applied at the last check.
	applied kafka.Offset
	// behind counts the consecutive checks at which a shard had an image to apply but made no
	// progress. outOfSpace counts the checks at which the quorum was waiting for disk space.
	behind, outOfSpace int
	// fencedForKafka is set while a stalled directory keeps the broker fenced; see needsKafkaFence.
	fencedForKafka bool
	// confirming is set while confirmFencing runs.
	confirming bool
}

// CheckProgress runs on shard 0 after each check of the log directories.
func (m *Manager) CheckProgress() {
	cause := m.metadataStallCause()
	if stalled := cause != ""; stalled != m.MetadataStalled {
		if stalled {
			m.World.Log.Error("this node cannot apply metadata and gives up its roles", "cause", cause,
				"remedy", "check the disks and their free space; the node resumes without a restart")
		} else {
			m.World.Log.Info("this node applies metadata again")
		}
		m.setProgress(stalled, m.Withdrawn)
	}
	if m.quorum == nil {
		return
	}
	if m.Withdrawn && !m.MetadataStalled && m.IsFenced() {
		m.setProgress(false, false)
	}
	m.resignIfImpaired()
	w := &m.progress
	w.fencedForKafka = slices.ContainsFunc(m.store.Dirs, (*storage.Dir).IsStalled) &&
		(w.fencedForKafka || m.needsKafkaFence())
	if m.MetadataStalled && !m.Withdrawn && m.IsBroker() && !w.confirming {
		w.confirming = true
		m.World.Loop.Spawn("confirm the fencing", m.confirmFencing)
	}
}

// metadataStallCause updates the counters in m.progress, and returns why the node cannot apply
// metadata, or "" if it can. Lag alone is not a stall, because a large change may take a long time
// on healthy disks.
func (m *Manager) metadataStallCause() string {
	w, loader, timeout := &m.progress, m.metadataLoader, m.store.StallChecks()
	applied := loader.appliedEverywhere()
	if w.behind++; applied != w.applied || applied >= loader.image.Provenance().LastOffset {
		w.applied, w.behind = applied, 0
	}
	// Once a full disk has caused a stall, keep reporting the stall until the directory has recovered,
	// because another program may take every block that is freed. The exception is a broker with no
	// healthy directory to serve partitions from. Its stall ends as soon as the quorum stops waiting
	// for space.
	if m.quorum != nil && m.quorum.OutOfSpace() {
		w.outOfSpace++
	} else if w.outOfSpace <= timeout || m.store.Metadata.State() == 0 || !m.store.HasHealthyDir() {
		w.outOfSpace = 0
	}
	switch {
	case w.outOfSpace > timeout:
		return "the metadata directory is full"
	case m.store.Metadata.IsStalled():
		return "the metadata directory is " + m.store.Metadata.State().String()
	case m.store.HasBlockedShard():
		return "a shard is not responding"
	case w.behind >= 2*timeout && slices.ContainsFunc(m.store.Dirs, (*storage.Dir).IsStalled):
		// The limit is two timeouts. After the first, a partition change that waits for a blocked
		// directory normally moves to the background, and the shard continues.
		return "a partition change waits for a stalled log directory"
	}
	return ""
}

// setProgress sets MetadataStalled and Withdrawn on all shards. It does not wait for the other
// shards, which may be blocked.
func (m *Manager) setProgress(stalled, withdrawn bool) {
	set := func(_ *task.Task, other *Manager) {
		if withdrawn && !other.Withdrawn {
			other.sessions.DisconnectClients()
		}
		other.MetadataStalled, other.Withdrawn = stalled, withdrawn
	}
	set(nil, m)
	for shard := 1; shard < m.World.Shards.Count(); shard++ {
		m.World.Loop.Spawn("report progress", func(t *task.Task) {
			m.shards.On(t, shard, "report progress", set)
		})
	}
}

// needsKafkaFence reports whether the controller is Apache Kafka and a stalled directory holds a
// leader that another replica could replace. The broker must then have itself fenced, because Kafka
// moves leadership only away from a whole broker, or from a directory that stays offline until a
// restart.
func (m *Manager) needsKafkaFence() bool {
	if p := m.activePeers[lifecycleChannel].peer; p == nil || p.Software() != peer.Kafka {
		return false
	}
	for topic := range m.Image.Topics() {
		for _, p := range topic.Partitions() {
			if p.Leader != m.Node.NodeID || len(p.ISR) < 2 {
				continue
			}
			if d := m.store.DirByID(p.Directory(p.Leader)); d == nil || d.IsStalled() {
				m.World.Log.Warn("requesting fencing: an Apache Kafka controller cannot move the leaders " +
					"of one stalled directory")
				return true
			}
		}
	}
	return false
}

// addProgress adds the state of the directories and the clock to a heartbeat.
func (m *Manager) addProgress(q *kmsg.BrokerHeartbeatRequest) {
	report := m.store.HeartbeatReport()
	if m.MetadataStalled {
		report.Add(dirstate.Node, dirstate.Stalled)
	}
	m.timekeeper.AddToHeartbeat(q)
	if m.Clock.Status() == walltime.Wrong {
		dirstate.ClockDisagrees.Write(&q.UnknownTags)
	}
	report.Write(&q.UnknownTags)
	q.WantFence = m.wantsFence() && !q.WantShutdown
}

func (m *Manager) wantsFence() bool {
	return m.MetadataStalled || m.Withdrawn || m.progress.fencedForKafka
}

// withdrawIfFenced withdraws a stalled broker once a heartbeat response, which may be nil, confirms
// that it is fenced.
func (m *Manager) withdrawIfFenced(response *kmsg.BrokerHeartbeatResponse) {
	if response != nil && response.ErrorCode == 0 && response.IsFenced && m.MetadataStalled &&
		!m.Withdrawn {
		m.World.Log.Warn("this broker is fenced, and disconnects clients until it applies metadata")
		m.World.Trace.Event("withdrawn", "", 0, 0)
		m.setProgress(true, true)
	}
}

// confirmFencing sends a heartbeat to each other voter, to learn whether this broker is fenced. The
// regular heartbeats may reach no controller, because a node whose quorum task is waiting for the
// disk does not learn of a new leader.
func (m *Manager) confirmFencing(t *task.Task) {
	defer func() { m.progress.confirming = false }()
	for _, voter := range slices.Clone(m.quorum.Voters()) {
		address, known := m.quorum.Address(voter.ID)
		if !known || voter.ID == m.Node.NodeID || !m.MetadataStalled || m.Withdrawn || m.leaving {
			continue
		}
		p := m.dialer.NewControllerPeer(address, fmt.Sprintf("broker-%d-fencing", m.Node.NodeID))
		p.Expect(m.ClusterID, voter.ID)
		// Ignore the error: the next CheckProgress tries again.
		response, _ := p.Request(t, m.heartbeat(false), t.Now().Plus(time.Second))
		p.Close()
		beat, _ := response.(*kmsg.BrokerHeartbeatResponse)
		m.withdrawIfFenced(beat)
	}
}
