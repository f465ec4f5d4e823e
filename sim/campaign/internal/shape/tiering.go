package shape

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"odradek/core/metadata/config"
	"odradek/core/protocol/statetopic"
	"odradek/sim/chance"
	"odradek/sim/fault"
)

const (
	// One eligible Mixed run in tieredOneIn has tiered topics.
	tieredOneIn = 12
	// So has one Healing run in tieredHealingOneIn.
	tieredHealingOneIn = 4
	// SwitchedTopic is the topic whose tiering the admin disables and enables.
	SwitchedTopic = "switched"
)

// Tiering holds the node settings of a run with an object store.
type Tiering struct {
	TaskInterval time.Duration
	// KeepsRecords omits DeleteRecords, so that manifests grow and timestamp lookups are checked.
	KeepsRecords bool
	// Hurried lowers the limits that count seconds, so that orphans and purges fit into the run.
	Hurried  bool
	settings []config.Entry
}

// DrawTiering decides whether the run has tiered storage, and enables it for most topics. It must
// be called after SetNodes. The model and Apache Kafka's directories know no tiered storage.
func (s *Shape) DrawTiering() {
	draw := chance.New(s.Seed, "tiered storage")
	if !s.drawsBucket(draw.Fork("share")) {
		return
	}
	s.Tiering = drawTiering(chance.New(s.Seed, "tiering"))
	// A random default for local retention may exceed a topic's total retention.
	s.Settings = slices.DeleteFunc(s.Settings,
		func(e config.Entry) bool { return strings.HasPrefix(e.Name, "log.local.retention.") })
	s.Settings = append(s.Settings, s.Tiering.settings...)
	if draw.OneIn(2) {
		s.Topics = append(s.Topics, Topic{Name: SwitchedTopic, Partitions: 1 + int32(draw.Below(2)),
			Retention: true, Settings: append(DrawSegments(&draw), Entry(config.RetentionMs, -1),
				Entry(config.RemoteLogDeleteOnDisable, true))})
	}
	for i := range s.Topics {
		if t := &s.Topics[i]; i == 0 || t.Name == SwitchedTopic || !draw.OneIn(4) {
			t.Settings = s.Tier(t.Name, t.Settings)
		}
	}
	s.drawStateTopics(&draw)
}

func (s *Shape) drawsBucket(draw chance.Stream) bool {
	switch {
	case s.Variant != "":
		return s.Variant == Tiered
	case s.Workload == Healing:
		return draw.OneIn(tieredHealingOneIn)
	}
	isEligible := s.IsMixed() && s.ModelClients == 0 && s.Takeover == 0 && !s.LosesJournal
	return isEligible && draw.OneIn(tieredOneIn)
}

// drawStateTopics marks some topics as those of a stream application, so that they are backed up.
func (s *Shape) drawStateTopics(draw *chance.Stream) {
	for i := range s.Topics {
		t := &s.Topics[i]
		odds := uint64(2)
		if valueOf(t.Settings, config.RemoteStorageEnable) != "" {
			odds = 5
		}
		if !draw.OneIn(odds) {
			continue
		}
		kind := statetopic.Repartition
		if t.Compacted {
			kind = statetopic.Changelog
		}
		t.Settings = append(slices.Clone(t.Settings), Entry(statetopic.Setting, kind))
	}
}

// IsRepartition reports whether a topic is marked as a repartition topic.
func (s *Shape) IsRepartition(name string) bool {
	return slices.ContainsFunc(s.Topics, func(t Topic) bool {
		return t.Name == name && valueOf(t.Settings, statetopic.Setting) == string(statetopic.Repartition)
	})
}

func drawTiering(draw chance.Stream) *Tiering {
	t := &Tiering{Hurried: !draw.OneIn(4), KeepsRecords: draw.OneIn(3),
		TaskInterval: []time.Duration{30, 100, 100, 300}[draw.Below(4)] * time.Millisecond}
	t.settings = []config.Entry{Entry(config.RemoteStorageURL, "s3://simulated"),
		Entry("remote.log.manager.task.interval.ms", t.TaskInterval.Milliseconds()),
		Entry("follower.fetch.last.tiered.offset.enable", !draw.OneIn(3))}
	return t
}

// Tier returns a new topic's settings with tiering enabled, if the run has tiered storage. Local
// retention never exceeds the total retention.
func (s *Shape) Tier(topic string, settings []config.Entry) []config.Entry {
	if s.Tiering == nil {
		return settings
	}
	draw := chance.New(s.Seed, "tiering of "+topic)
	settings = append(slices.Clone(settings), Entry(config.RemoteStorageEnable, true))
	if valueOf(settings, config.CleanupPolicy) == "" { // or log.cleanup.policy could not change
		settings = append(settings, Entry(config.CleanupPolicy, config.CleanupDelete))
	}
	drawn := DrawOwnLifetimes(&draw, config.LocalRetentionMs, config.LocalRetentionBytes)
	for _, local := range drawn {
		total := s.Number(strings.TrimPrefix(local.Name, "local."), settings...)
		if total >= 0 && s.Number(local.Name, local) > total {
			local = Entry(local.Name, total)
		}
		settings = append(settings, local)
	}
	return settings
}

// objectFaults are the faults of the object store.
func objectFaults() fault.Set {
	return fault.Set(0).With(fault.ObjectsDelay, fault.ObjectsError, fault.ObjectsLate,
		fault.ObjectsOutage, fault.ObjectsBadRead, fault.NodeCrashAtObject)
}

// Entry formats a setting. A duration is given in milliseconds.
func Entry(name string, value any) config.Entry {
	if d, ok := value.(time.Duration); ok {
		value = d.Milliseconds()
	}
	return config.Entry{Name: name, Value: fmt.Sprint(value)}
}

func (t *Tiering) describe() string {
	if t == nil {
		return ""
	}
	return "\ntiered storage:" + DescribeSettings(t.settings[1:])[1:]
}
