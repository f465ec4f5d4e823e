package shape

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"odradek/core/metadata/config"
	"odradek/internal/protocol/statetopic"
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
	TaskInterval, FetchWait, ListTimeout, GracePeriod time.Duration
	// LossWindow is negative if it is off.
	LossWindow time.Duration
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
			Retention: true, Settings: append(DrawSegments(&draw), entry(config.RetentionMs, -1),
				entry(config.RemoteLogDeleteOnDisable, true))})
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
		t.Settings = append(slices.Clone(t.Settings), entry(statetopic.Setting, kind))
	}
}

// IsRepartition reports whether a topic is marked as a repartition topic.
func (s *Shape) IsRepartition(name string) bool {
	return slices.ContainsFunc(s.Topics, func(t Topic) bool {
		return t.Name == name && valueOf(t.Settings, statetopic.Setting) == string(statetopic.Repartition)
	})
}

func drawTiering(draw chance.Stream) *Tiering {
	ms := func(choices ...time.Duration) time.Duration {
		return choices[draw.Below(uint64(len(choices)))] * time.Millisecond
	}
	t := &Tiering{TaskInterval: ms(30, 100, 100, 300), FetchWait: ms(1, 20, 100, 500),
		ListTimeout: ms(300, 2000), GracePeriod: ms(0, 500, 3000, 86_400_000),
		Hurried: !draw.OneIn(4)}
	t.settings = []config.Entry{entry(config.RemoteStorageURL, "s3://simulated"),
		entry("remote.log.manager.task.interval.ms", t.TaskInterval.Milliseconds()),
		entry("remote.fetch.max.wait.ms", t.FetchWait.Milliseconds()),
		entry("remote.list.offsets.request.timeout.ms", t.ListTimeout.Milliseconds()),
		entry("remote.storage.deleted.retention.ms", t.GracePeriod.Milliseconds()),
		entry("remote.storage.cache.bytes", []int{0, 4096, 65536, 1 << 30, 1 << 30}[draw.Below(5)]),
		entry("follower.fetch.last.tiered.offset.enable", !draw.OneIn(3))}
	for _, quota := range []string{"copy", "fetch"} {
		if draw.OneIn(8) {
			t.settings = append(t.settings,
				entry("remote.log.manager."+quota+".max.bytes.per.second", 200_000+draw.Below(1<<20)))
		}
	}
	t.KeepsRecords = draw.OneIn(3)
	t.LossWindow = ms(-1, 300, 1000, 2000)
	t.settings = append(t.settings,
		entry("remote.storage.loss.window.ms", t.LossWindow.Milliseconds()))
	return t
}

// Tier returns a new topic's settings with tiering enabled, if the run has tiered storage. Local
// retention is short, but never exceeds the total retention.
func (s *Shape) Tier(topic string, settings []config.Entry) []config.Entry {
	if s.Tiering == nil {
		return settings
	}
	draw := chance.New(s.Seed, "tiering of "+topic)
	settings = append(slices.Clone(settings), entry(config.RemoteStorageEnable, true))
	if valueOf(settings, config.CleanupPolicy) == "" { // or log.cleanup.policy could not change
		settings = append(settings, entry(config.CleanupPolicy, config.CleanupDelete))
	}
	local := func(name, total string, value int64) {
		if limit, err := strconv.ParseInt(valueOf(settings, total), 10, 64); err == nil && limit >= 0 {
			value = min(value, limit)
		}
		settings = append(settings, entry(name, value))
	}
	kind := draw.Below(8)
	if kind < 5 {
		local(config.LocalRetentionMs, config.RetentionMs, int64(draw.Below(500)))
	}
	if kind >= 3 && kind < 7 {
		local(config.LocalRetentionBytes, config.RetentionBytes, int64(draw.Below(4)*draw.Below(2000)))
	}
	return settings
}

// objectFaults are the faults of the object store.
func objectFaults() fault.Set {
	return fault.Set(0).With(fault.ObjectsDelay, fault.ObjectsError, fault.ObjectsLate,
		fault.ObjectsOutage, fault.ObjectsBadRead, fault.NodeCrashAtObject)
}

func entry(name string, value any) config.Entry {
	return config.Entry{Name: name, Value: fmt.Sprint(value)}
}

func (t *Tiering) describe() string {
	if t == nil {
		return ""
	}
	return "\ntiered storage:" + DescribeSettings(t.settings[1:])[1:]
}
