package shape

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"odradek/core/metadata/config"
	"odradek/jepsen/check/groups"
	"odradek/sim/chance"
	"odradek/sim/client"
	"odradek/sim/internal/member"
)

// Group is a consumer group of a run.
type Group struct {
	// Name is the prefix of the client names, and ID the group.id.
	Name     string
	ID       groups.Group
	Protocol member.Protocol
	// Migrates makes each new member choose between the group's classic protocol and the consumer
	// protocol.
	Migrates bool
	// Regex makes consumer protocol members subscribe by regular expression.
	Regex bool
	// Topics holds the indexes of the subscribed topics.
	Topics []int
	// Instances holds each member's group.instance.id, or "" for a dynamic member.
	Instances                     []string
	Session, Rebalance, Heartbeat time.Duration
}

// Groups is the consumer group configuration of a run.
type Groups struct {
	Groups []Group
	// Session and heartbeat are the session timeout and heartbeat interval of the consumer protocol,
	// in which they are broker settings.
	Session, heartbeat time.Duration
	settings           []config.Entry
	// Suffix is appended to group IDs, member IDs and commit metadata. In some runs it is U+FFFD,
	// which the clients send as invalid UTF-8.
	Suffix string
}

// One run in groupsOneIn has groups, which then dominate its cost.
const groupsOneIn = 3

// drawGroups chooses the groups, from a separate random stream. Runs with record loss or bit rot
// get no groups, because the guarantees of groups do not hold once records are lost.
func (s *Shape) drawGroups(draw chance.Stream) {
	if s.BitRot || s.MayLoseRecords() || s.LosesJournal || !draw.OneIn(s.Odds(groupsOneIn)) {
		return
	}
	// test long topic names, which are an input of the group's metadata hash
	if long := draw.Fork("long names"); long.OneIn(4) {
		s.Topics[0].Name += strings.Repeat("x", 50+int(long.Below(180)))
	}
	g := &Groups{}
	g.Session = 300*time.Millisecond + 8*s.ThinkTime + draw.Tail(300*time.Millisecond)
	g.heartbeat = g.Session / time.Duration(3+draw.Below(4))
	if letters := draw.Fork("letters"); letters.OneIn(8) {
		g.Suffix = client.Unreadable
	}
	for i := range 1 + draw.Below(3) {
		g.Groups = append(g.Groups, s.drawGroup(&draw, i, g))
	}
	g.drawSettings(&draw)
	s.Groups = g
}

func (s *Shape) drawGroup(draw *chance.Stream, index uint64, all *Groups) Group {
	name := fmt.Sprintf("group-%d", index+1)
	g := Group{Name: name, ID: groups.Group(name + all.Suffix),
		Protocol: member.Protocol(draw.Below(uint64(member.Protocols))),
		Session:  300*time.Millisecond + 8*s.ThinkTime + draw.Tail(300*time.Millisecond)}
	g.Heartbeat = g.Session / time.Duration(3+draw.Below(4))
	if more := draw.Fork("migrates"); g.Protocol != member.Consumer && more.OneIn(3) {
		g.Migrates = true
	}
	if more := draw.Fork("regex"); (g.Protocol == member.Consumer || g.Migrates) && more.OneIn(3) {
		g.Regex = true
	}
	if g.Protocol == member.Consumer || g.Migrates {
		g.Session, g.Heartbeat = all.Session, all.heartbeat
	}
	// A member revokes partitions only after its next heartbeat, so the rebalance timeout must exceed
	// the heartbeat interval, or the group never stabilizes.
	g.Rebalance = 3*(g.Heartbeat+2*s.ThinkTime) + draw.Tail(400*time.Millisecond)
	for topic := range s.Topics {
		if topic == 0 || draw.OneIn(2) {
			g.Topics = append(g.Topics, topic)
		}
	}
	for i := range 1 + draw.Below(3) {
		instance := ""
		if draw.OneIn(3) {
			instance = fmt.Sprintf("%s-instance-%d%s", g.Name, i+1, all.Suffix)
		}
		g.Instances = append(g.Instances, instance)
	}
	return g
}

func (g *Groups) drawSettings(draw *chance.Stream) {
	g.settings = []config.Entry{
		{Name: config.GroupMinSessionTimeoutMs, Value: "1"},
		{Name: config.ConsumerMinSessionTimeoutMs, Value: "1"},
		{Name: config.ConsumerMinHeartbeatIntervalMs, Value: "1"},
		Entry(config.ConsumerSessionTimeoutMs, g.Session),
		Entry(config.ConsumerHeartbeatIntervalMs, g.heartbeat),
		{Name: config.ConsumerAssignors,
			Value: []string{"uniform,range", "range,uniform"}[draw.Below(2)]},
		{Name: config.OffsetsTopicNumPartitions, Value: fmt.Sprint(1 + draw.Below(4))},
	}
}

// MayDeleteGroups reports whether the coordinator may delete a group, which resets its epoch. It
// deletes an empty group if the periodic cleanup finds it without offsets, or if a member joins
// with the other protocol (classic or consumer).
func (s *Shape) MayDeleteGroups() bool {
	return s.IsShort(config.OffsetsRetentionCheckIntervalMs) ||
		slices.ContainsFunc(s.Groups.Groups, func(one Group) bool { return one.Migrates })
}

// SettleBound is how long a group may take to stabilize after healing: enough to expire dead
// members and rebalance a few times.
func (g *Group) SettleBound() time.Duration {
	bound := 5*time.Second + g.Session + 5*g.Rebalance
	if g.Regex {
		bound += regexPause
	}
	return bound
}

// regexPause is the minimum interval between evaluations of a group's regular expressions. Source:
// Kafka, REGEX_BATCH_REFRESH_MIN_INTERVAL_MS.
const regexPause = 10 * time.Second
