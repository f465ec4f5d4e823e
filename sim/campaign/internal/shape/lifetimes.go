package shape

import (
	"cmp"
	"math"
	"math/bits"
	"slices"
	"strconv"
	"strings"
	"time"

	"odradek/core/metadata/config"
	"odradek/sim/chance"
)

// The seed chooses every lifetime, interval of a periodic job and optional limit independently: as
// short, so that a run reaches it; as long; or as unset. TestEveryNumberIsDrawn lists the settings
// that are in no table, each with its reason.

// lifetime describes the values that runs give a setting.
type lifetime struct {
	name        string
	short, long span
	odds        odds
	// none is the value that means "no limit", or 0 if there is none. It is half of the unset values.
	none int64
	// favoured selects the runs whose clients exist to reach the setting. They nearly always get a
	// short value, and the runs that barred selects never do.
	favoured, barred func(*Shape) bool
}

// span is an inclusive range. It is clipped to the setting's valid values.
type span struct{ low, high int64 }

// odds are the relative frequencies of the three kinds of values.
type odds struct{ short, long, unset uint64 }

var (
	mostly = odds{14, 1, 1}
	often  = odds{4, 1, 1}
	half   = odds{2, 1, 1}
	even   = odds{1, 1, 1}
	seldom = odds{2, 3, 3}
	rarely = odds{1, 3, 8}

	// hours and plenty are long ranges for milliseconds, and for counts and bytes.
	hours  = span{3_600_000, math.MaxInt64}
	plenty = span{1 << 30, math.MaxInt64}
)

// nodeLifetimes apply to all nodes of a run.
var nodeLifetimes = []lifetime{
	// Producers and transactions.
	{name: config.ProducerIDExpirationMs, short: span{100, 1500}, long: hours, odds: seldom},
	{name: config.TransactionalIDExpirationMs, short: span{50, 1000}, long: hours, odds: half,
		barred: modelsTransactions},
	{name: config.TransactionCleanupIntervalMs, short: span{20, 300}, long: hours, odds: often},
	{name: config.TransactionMaxTimeoutMs, short: span{1000, 3000}, long: hours, odds: seldom},

	// Groups.
	{name: config.OffsetsRetentionMinutes, short: span{1, 1}, long: span{60, math.MaxInt64},
		odds: odds{1, 2, 1}, barred: needsOffsets},
	{name: config.OffsetsRetentionCheckIntervalMs, short: span{50, 500}, long: hours, odds: half,
		favoured: expiresOffsets},
	{name: config.OffsetsCommitTimeoutMs, short: span{1, 50}, long: hours, odds: half,
		barred: needsAdmission},
	{name: config.GroupMaxSize, short: span{1, 6}, long: plenty, odds: half, barred: needsAdmission},
	{name: config.ConsumerMaxSize, short: span{1, 6}, long: plenty, odds: half,
		barred: needsAdmission},
	{name: config.ShareMaxSize, short: span{1, 6}, long: span{200, 1000}, odds: half,
		barred: needsAdmission},
	{name: "group.streams.max.size", short: span{1, 6}, long: plenty, odds: half,
		barred: needsAdmission},
	{name: config.GroupInitialRebalanceDelayMs, short: span{0, 100}, odds: mostly},
	{name: config.StreamsInitialRebalanceDelayMs, short: span{0, 100}, odds: mostly},
	{name: config.ConsumerAssignmentIntervalMs, short: span{0, 200}, odds: mostly},
	{name: config.ShareAssignmentIntervalMs, short: span{0, 100}, odds: mostly},
	{name: config.StreamsAssignmentIntervalMs, short: span{0, 100}, odds: mostly},
	{name: "group.consumer.regex.refresh.interval.ms", short: span{10_000, 11_000}, long: hours,
		odds: even},
	{name: "group.share.initialize.retry.interval.ms", short: span{100, 1000}, odds: even},
	{name: config.ShareUpdatesPerSnapshot, short: span{0, 10}, long: span{100, 500}, odds: often},
	{name: config.SharePruneIntervalMs, short: span{200, 1000}, long: hours, odds: often},
	{name: config.ShareColdSnapshotIntervalMs, short: span{500, 1500}, long: hours, odds: half},
	// This also limits a request to a share coordinator whose machine has lost power.
	{name: config.ShareWriteTimeoutMs, short: span{300, 1000}, long: span{5000, 10_000}, odds: half},

	// Logs. The topic defaults among these also apply to the coordinators' topics.
	{name: config.RetentionCheckMs, short: span{100, 1000}, long: hours, odds: mostly},
	{name: segmentDeleteDelayMs, short: span{0, 1000}, long: hours, odds: mostly},
	{name: "log.roll.ms", short: span{50, 1000}, long: hours, odds: rarely, favoured: hasMembers},
	{name: config.CleanerBackoffMs, short: span{20, 300}, long: hours, odds: seldom,
		favoured: compacts},
	{name: "log.cleaner.delete.retention.ms", short: span{0, 3000}, long: hours, odds: even,
		favoured: hasMembers},
	{name: config.CleanerIOBytesPerSecond, short: span{50_000, 550_000}, long: plenty, odds: seldom},
	// With the default, a backward jump of a broker's clock may keep it from accepting any record.
	{name: "log.message.timestamp.after.max.ms", long: span{1 << 40, math.MaxInt64},
		odds: odds{0, 3, 1}},

	// Metadata and replication.
	{name: config.MetadataSnapshotBytes, short: span{2000, 64_000}, long: plenty, odds: mostly},
	{name: "leader.imbalance.check.interval.seconds", short: span{1, 2},
		long: span{3600, math.MaxInt64}, odds: half},
	{name: config.ReplicaFetchBytes, short: span{1024, 128 << 10}, long: plenty, odds: seldom},
	{name: config.ReplicaFetchResponseBytes, short: span{4096, 512 << 10}, long: plenty,
		odds: seldom},

	// Connections and requests. The limits on connections exceed what the clients hold at a time, but
	// not what they open in a run.
	{name: config.ConnectionsMaxIdleMs, short: span{500, 3000}, long: hours, none: -1, odds: seldom},
	{name: config.MaxConnections, short: span{200, 400}, long: plenty, odds: even},
	{name: config.MaxConnectionsPerIP, short: span{100, 200}, long: plenty, odds: even},
	{name: "queued.max.request.bytes", short: span{64 << 10, 1 << 20}, long: plenty, none: -1,
		odds: seldom},
	{name: config.FetchMaxBytes, short: span{4096, 16_384}, long: plenty, odds: seldom},
	{name: config.FetchSessionCacheSlots, short: span{0, 4}, long: plenty, odds: often},
	{name: "max.request.partition.size.limit", short: span{1, 8}, long: plenty, odds: seldom},
	{name: config.TokenExpiryMs, short: span{50, 500}, long: hours, odds: even},
	{name: config.TokenLifetimeMs, short: span{50, 500}, long: hours, odds: even},

	// Tiered storage.
	{name: RemoteFetchWait, short: span{1, 100}, odds: often},
	{name: RemoteListTimeout, short: span{300, 2000}, odds: mostly},
	{name: RemoteGracePeriod, short: span{0, 3000}, long: hours, odds: often},
	{name: RemoteLossWindow, short: span{300, 2000}, long: hours, none: -1, odds: often},
	{name: "remote.storage.cache.bytes", short: span{0, 65_536}, long: plenty, odds: half},
	{name: "remote.log.manager.copy.max.bytes.per.second", short: span{200_000, 1 << 20},
		long: plenty, odds: rarely},
	{name: "remote.log.manager.fetch.max.bytes.per.second", short: span{200_000, 1 << 20},
		long: plenty, odds: rarely},
}

// ownLifetimes are those of topics and groups. Each topic or group gets its own values.
var ownLifetimes = []lifetime{
	{name: config.RetentionMs, short: span{500, 8000}, long: hours, none: -1, odds: often},
	{name: config.RetentionBytes, short: span{0, 128_000}, long: plenty, none: -1, odds: often},
	{name: config.LocalRetentionMs, short: span{0, 500}, long: hours, none: -2, odds: often},
	{name: config.LocalRetentionBytes, short: span{0, 6000}, long: plenty, none: -2, odds: half},
	{name: config.SegmentMs, short: span{100, 2000}, long: hours, odds: even},
	{name: segmentJitterMs, short: span{1, 2000}, long: hours, odds: rarely},
	{name: TimestampAfterMax, short: span{100, 3000}, long: hours, odds: rarely},
	{name: TimestampBeforeMax, short: span{100, 3000}, long: hours, odds: rarely},
	{name: config.DeleteRetentionMs, short: span{0, 2000}, long: hours, odds: half},
	// A topic's minimum lag must not exceed its maximum lag.
	{name: config.MinCompactionLagMs, short: span{50, 400}, odds: seldom},
	{name: config.MaxCompactionLagMs, short: span{400, 2000}, long: hours, odds: seldom},

	{name: config.GroupShareRecordLockDurationMs, short: span{1000, 3000}, long: span{30_000, 60_000},
		odds: mostly},
	{name: config.GroupShareDeliveryCountLimit, short: span{2, 3}, long: span{6, 10}, odds: half},
	{name: config.GroupShareRecordLocks, short: span{100, 120}, long: span{2000, 4000}, odds: half},
	{name: config.GroupShareBackoffMs, short: span{10, 100}, odds: even},
	{name: config.GroupShareBackoffMaxMs, short: span{100, 500}, long: hours, odds: half},
}

// scriptedLifetimes replace their rows in runs with a scenario, whose scripts have fixed deadlines
// and whose clients never start over.
var scriptedLifetimes = []config.Entry{
	Entry(config.ProducerIDExpirationMs, math.MaxInt32),
	Entry(config.TransactionalIDExpirationMs, math.MaxInt32),
	Entry(config.TransactionMaxTimeoutMs, 900_000),
	Entry(config.ConnectionsMaxIdleMs, 600_000),
	Entry(config.RetentionCheckMs, 300),
	Entry(segmentDeleteDelayMs, 100),
}

// The names of settings for which package config has no constant.
const (
	TimestampAfterMax    = "message.timestamp.after.max.ms"
	TimestampBeforeMax   = "message.timestamp.before.max.ms"
	RemoteFetchWait      = "remote.fetch.max.wait.ms"
	RemoteListTimeout    = "remote.list.offsets.request.timeout.ms"
	RemoteGracePeriod    = "remote.storage.deleted.retention.ms"
	RemoteLossWindow     = "remote.storage.loss.window.ms"
	segmentDeleteDelayMs = "log.segment.delete.delay.ms"
	segmentJitterMs      = "segment.jitter.ms"
)

// needsOffsets selects the runs with transformers, which would process records again.
func needsOffsets(s *Shape) bool { return s.Transformers > 0 }

// modelsTransactions selects the runs that compare transactions with sim/model, which has no
// expiry.
func modelsTransactions(s *Shape) bool { return s.Workload == Model }

// needsAdmission selects the runs whose group members must eventually succeed.
func needsAdmission(s *Shape) bool { return s.GroupFuzzers == 0 && s.Variant != Requests }

func expiresOffsets(s *Shape) bool {
	return s.Number(config.OffsetsRetentionMinutes) == 1 || s.Takeover != 0 || s.GroupFuzzers > 0
}

func hasMembers(s *Shape) bool { return s.Groups != nil || s.Streams != nil }

func compacts(s *Shape) bool { return s.Compacts || s.Takeover != 0 || hasMembers(s) }

// DrawLifetimes adds the node settings of the table, except those that the workload has set. It
// must be called after the clients are chosen.
func (s *Shape) DrawLifetimes() {
	if s.Scenario != "" {
		s.Settings = append(s.Settings, scriptedLifetimes...)
	}
	for _, row := range nodeLifetimes {
		isUnused := s.Tiering == nil && strings.HasPrefix(row.name, "remote.")
		if isUnused || s.setting(row.name) != "" {
			continue
		}
		if row.favoured != nil && row.favoured(s) {
			row.odds = mostly
		}
		if row.barred != nil && row.barred(s) {
			row.odds.short = 0
		}
		s.Settings = append(s.Settings, row.draw(s.Seed)...)
	}
}

// DrawOwnLifetimes returns values for the named settings of one topic or group.
func DrawOwnLifetimes(draw *chance.Stream, names ...string) (list []config.Entry) {
	seed := draw.Uint64()
	for _, name := range names {
		list = append(list, rowOf(name).draw(seed)...)
	}
	return list
}

// draw returns the setting, or nothing if it is absent.
func (l *lifetime) draw(seed uint64) []config.Entry {
	draw := chance.New(seed, "lifetime "+l.name)
	long := l.odds.long
	if l.long == (span{}) {
		long = 0
	}
	var value int64
	switch kind := draw.Below(l.odds.short + long + l.odds.unset); {
	case kind < l.odds.short:
		value = span{max(l.short.low, l.short.high/128), l.short.high}.draw(&draw)
		if draw.OneIn(4) {
			value = l.short.low
		}
	case kind < l.odds.short+long:
		highest := min(l.long.high, definitionOf(l.name).Range().High)
		value = span{l.long.low, highest}.draw(&draw)
		if draw.OneIn(2) {
			value = highest // arithmetic overflows here
		}
	case l.none != 0 && draw.OneIn(2):
		value = l.none
	default:
		return nil
	}
	return []config.Entry{Entry(l.name, value)}
}

// draw chooses a number so that all orders of magnitude are equally likely.
func (s span) draw(draw *chance.Stream) int64 {
	shortest := bits.Len64(uint64(s.low))
	length := shortest + int(draw.Below(uint64(bits.Len64(uint64(s.high))-shortest+1)))
	low := max(uint64(s.low), uint64(1)<<length/2)
	high := min(uint64(s.high), uint64(1)<<length-1)
	return int64(low + draw.Below(high-low+1))
}

// rowOf returns a setting's row, or nil.
func rowOf(name string) *lifetime {
	for _, table := range [][]lifetime{nodeLifetimes, ownLifetimes} {
		if i := slices.IndexFunc(table, func(l lifetime) bool { return l.name == name }); i >= 0 {
			return &table[i]
		}
	}
	return nil
}

func definitionOf(name string) *config.Definition {
	if d, ok := config.Topic(name); ok {
		return d
	}
	if d, ok := config.Group(name); ok {
		return d
	}
	d, _ := config.Broker(name)
	return d
}

// Number returns the value of a numeric setting in this run. own holds the settings of a topic or
// group.
func (s *Shape) Number(name string, own ...config.Entry) int64 {
	d := definitionOf(name)
	value := cmp.Or(valueOf(own, name), s.setting(name))
	if value == "" && len(d.Synonyms) > 0 {
		value = s.setting(d.Synonyms[0].Name)
	}
	number, err := strconv.ParseInt(cmp.Or(value, d.Default), 10, 64)
	if err != nil {
		return math.MaxInt64 // the default of a rate, or no default
	}
	return number
}

// SettingsOf returns the settings with which an initial topic is created.
func (s *Shape) SettingsOf(topic string) []config.Entry {
	for _, t := range s.Topics {
		if t.Name == topic {
			return t.Settings
		}
	}
	return nil
}

// Lifetime is Number for a duration; see LifetimeOf.
func (s *Shape) Lifetime(name string, own ...config.Entry) time.Duration {
	return LifetimeOf(name, s.Number(name, own...))
}

// LifetimeMax stands for all longer lifetimes, so that sums of a few do not overflow.
const LifetimeMax = 20 * 365 * 24 * time.Hour

// LifetimeOf converts a setting's value, which is negative for "no limit", to a duration.
func LifetimeOf(name string, value int64) time.Duration {
	unit := time.Millisecond
	if strings.HasSuffix(name, ".seconds") {
		unit = time.Second
	} else if strings.HasSuffix(name, ".minutes") {
		unit = time.Minute
	}
	if value < 0 || value > int64(LifetimeMax/unit) {
		return LifetimeMax
	}
	return time.Duration(value) * unit
}

// IsShort reports whether a node setting of the table has a value that a run can reach.
func (s *Shape) IsShort(name string) bool {
	value := s.Number(name)
	return s.setting(name) != "" && value >= 0 && value <= rowOf(name).short.high
}

// describeLifetimes lists the short lifetimes and limits of the nodes.
func (s *Shape) describeLifetimes() string {
	text := "\nshort lifetimes and limits:"
	for _, row := range nodeLifetimes {
		if s.IsShort(row.name) {
			text += " " + row.name + "=" + s.setting(row.name)
		}
	}
	return text
}
