package cluster

import (
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/storage"
	"odradek/broker/peer"
	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/internal/base/dirstate"
)

// A broker reports its impaired directories in its heartbeats, and the controller moves their
// roles. A broker that cannot apply metadata would not notice that, so it leaves as a whole:
//
//	metadata stalls -> request fencing -> fenced: disconnect clients, which would get stale answers
//	metadata is applied again, including the fencing -> accept clients, request unfencing

// metadataProgress is the state of CheckProgress.
type metadataProgress struct {
	// applied is the offset that all shards had applied at the last check.
	applied kafka.Offset
	// behind and outOfSpace count the consecutive checks at which a shard did not advance although
	// it had an image to apply, and at which the quorum waited for disk space.
	behind, outOfSpace int
	// fencedForKafka is set while a stalled directory keeps the broker fenced; see needsKafkaFence.
	fencedForKafka bool
	// confirming is set while confirmFencing runs.
	confirming bool
}

// CheckProgress runs on shard 0 after each check of the log directories.
func (s *Manager) CheckProgress() {
	cause := s.whyMetadataStalls()
	if stalled := cause != ""; stalled != s.MetadataStalled {
		if stalled {
			s.World.Log.Error("this node cannot apply metadata and gives up its roles", "cause", cause,
				"remedy", "check the disks and their free space; the node resumes without a restart")
		} else {
			s.World.Log.Info("this node applies metadata again")
		}
		s.setProgress(stalled, s.Withdrawn)
	}
	if s.quorum == nil {
		return
	}
	if s.Withdrawn && !s.MetadataStalled && s.IsFenced() {
		s.setProgress(false, false)
	}
	s.resignIfImpaired()
	w := &s.progress
	w.fencedForKafka = slices.ContainsFunc(s.store.Dirs, (*storage.Dir).IsStalled) &&
		(w.fencedForKafka || s.needsKafkaFence())
	if s.MetadataStalled && !s.Withdrawn && s.IsBroker() && !w.confirming {
		w.confirming = true
		s.World.Loop.Spawn("confirm the fencing", s.confirmFencing)
	}
}

// whyMetadataStalls takes a sample, and returns "" if the node can apply metadata. A large change
// may take long on healthy disks, so lag alone is not a stall.
func (s *Manager) whyMetadataStalls() string {
	w, loader, timeout := &s.progress, s.metadataLoader, s.store.StallChecks()
	applied := loader.appliedEverywhere()
	if w.behind++; applied != w.applied || applied >= loader.image.Provenance().LastOffset {
		w.applied, w.behind = applied, 0
	}
	// Another program may take each block that becomes free, so this lasts while the disk is full,
	// unless the broker has no healthy directory that would attract roles.
	if s.quorum != nil && s.quorum.OutOfSpace() {
		w.outOfSpace++
	} else if w.outOfSpace <= timeout || s.store.Metadata.State() == 0 || !s.store.HasHealthyDir() {
		w.outOfSpace = 0
	}
	switch {
	case w.outOfSpace > timeout:
		return "the metadata directory is full"
	case s.store.Metadata.IsStalled():
		return "the metadata directory is " + s.store.Metadata.State().String()
	case s.store.HasBlockedShard():
		return "a shard is not responding"
	case w.behind >= 2*timeout && slices.ContainsFunc(s.store.Dirs, (*storage.Dir).IsStalled):
		// A change that waits for a blocked directory is detached after one timeout.
		return "a partition change waits for a stalled log directory"
	}
	return ""
}

// setProgress sets MetadataStalled and Withdrawn on all shards. It does not wait for the others,
// which may be blocked.
func (s *Manager) setProgress(stalled, withdrawn bool) {
	set := func(_ *task.Task, on *Manager) {
		if withdrawn && !on.Withdrawn {
			on.sessions.DisconnectClients()
		}
		on.MetadataStalled, on.Withdrawn = stalled, withdrawn
	}
	set(nil, s)
	for shard := 1; shard < s.World.Shards.Count(); shard++ {
		s.World.Loop.Spawn("report progress", func(t *task.Task) {
			s.shards.On(t, shard, "report progress", set)
		})
	}
}

// needsKafkaFence reports whether a stalled directory has a leader that another replica could
// replace, under an Apache Kafka controller. That moves leadership only for a whole broker, or for
// a directory that stays offline until a restart.
func (s *Manager) needsKafkaFence() bool {
	if p := s.activePeers[lifecycleChannel].peer; p == nil || p.Software() != peer.Kafka {
		return false
	}
	for topic := range s.Image.Topics() {
		for _, p := range topic.Partitions() {
			if p.Leader != s.Node.NodeID || len(p.ISR) < 2 {
				continue
			}
			if d := s.store.DirByID(p.Directory(p.Leader)); d == nil || d.IsStalled() {
				s.World.Log.Warn("requesting fencing: an Apache Kafka controller cannot move the leaders " +
					"of one stalled directory")
				return true
			}
		}
	}
	return false
}

// addProgress adds the state of the directories to a heartbeat.
func (s *Manager) addProgress(q *kmsg.BrokerHeartbeatRequest) {
	report := s.store.HeartbeatReport()
	// An older controller knows only this flag. It moves the roles of all directories.
	if !s.store.HasHealthyDir() || slices.ContainsFunc(s.store.Dirs, (*storage.Dir).IsStalled) {
		controller.ReportFullDisk(q)
	}
	if s.MetadataStalled {
		report.Add(dirstate.Node, dirstate.Stalled)
	}
	report.Write(&q.UnknownTags)
	q.WantFence = s.wantsFence() && !q.WantShutdown
}

func (s *Manager) wantsFence() bool {
	return s.MetadataStalled || s.Withdrawn || s.progress.fencedForKafka
}

// withdrawIfFenced takes the response to a heartbeat, which may be nil.
func (s *Manager) withdrawIfFenced(response *kmsg.BrokerHeartbeatResponse) {
	if response != nil && response.ErrorCode == 0 && response.IsFenced && s.MetadataStalled &&
		!s.Withdrawn {
		s.World.Log.Warn("this broker is fenced, and disconnects clients until it applies metadata")
		s.World.Trace.Event("withdrawn", "", 0, 0)
		s.setProgress(true, true)
	}
}

// confirmFencing sends a heartbeat to each other voter. A quorum that waits for its disk does not
// learn of a new leader, so the regular heartbeats may reach no controller.
func (s *Manager) confirmFencing(t *task.Task) {
	defer func() { s.progress.confirming = false }()
	for _, voter := range slices.Clone(s.quorum.Voters()) {
		address, known := s.quorum.Address(voter.ID)
		if !known || voter.ID == s.Node.NodeID || !s.MetadataStalled || s.Withdrawn || s.leaving {
			continue
		}
		p := s.dialer.NewControllerPeer(address, fmt.Sprintf("broker-%d-fencing", s.Node.NodeID))
		p.Expect(s.ClusterID, voter.ID)
		response, _ := p.Ask(t, s.heartbeat(false), t.Now().Plus(time.Second)) // the next check retries
		p.Close()
		beat, _ := response.(*kmsg.BrokerHeartbeatResponse)
		s.withdrawIfFenced(beat)
	}
}
