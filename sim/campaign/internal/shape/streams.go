package shape

import (
	"fmt"
	"time"

	"odradek/core/metadata/config"
	"odradek/sim/chance"
)

// Streams is the streams group of a run.
type Streams struct {
	// Processes is the number of application instances, and Threads the number of stream threads
	// (group members) in each.
	Processes, Threads int
	Standbys           int
	// SourcePartitions and StorePartitions are the task counts of the two subtopologies.
	SourcePartitions, StorePartitions int32
	Session                           time.Duration
	// Migrates makes the operator commit an offset first, so that the streams group replaces a
	// classic group.
	Migrates bool
}

// DrawStreams decides whether the run has a streams group. It must be called after
// groups.DrawFuzzers. Runs that may lose acknowledged records have none.
func (s *Shape) DrawStreams() {
	draw := chance.New(s.Seed, "streams group")
	wanted := s.Workload == Queues && draw.OneIn(3) || s.IsMixed() && draw.OneIn(s.Odds(8))
	if !wanted || s.BitRot || s.MayLoseRecords() || s.LosesJournal || s.Takeover != 0 ||
		s.ModelClients > 0 || s.GroupFuzzers > 0 {
		return
	}
	g := &Streams{Processes: 2 + int(draw.Below(2)), Threads: 1 + int(draw.Below(2)),
		Standbys: int(draw.Below(3)), SourcePartitions: 1 + int32(draw.Below(3)),
		StorePartitions: 1 + int32(draw.Below(3)), Migrates: draw.OneIn(2),
		Session: draw.Between(300*time.Millisecond, 600*time.Millisecond)}
	settings := []config.Entry{
		{Name: "group.streams.min.session.timeout.ms", Value: "1"},
		{Name: "group.streams.min.heartbeat.interval.ms", Value: "1"},
		{Name: config.StreamsSessionTimeoutMs, Value: fmt.Sprint(g.Session.Milliseconds())},
		{Name: config.StreamsHeartbeatIntervalMs, Value: fmt.Sprint(g.Heartbeat().Milliseconds())},
		{Name: config.StreamsStandbyReplicas, Value: fmt.Sprint(g.Standbys)},
	}
	s.Streams = g
	s.Settings = append(s.Settings, settings...)
}

// Heartbeat returns the heartbeat interval.
func (g *Streams) Heartbeat() time.Duration { return g.Session / 10 }
