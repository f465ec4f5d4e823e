package integration

import (
	"encoding/binary"
	"fmt"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/client/gateway"
	"odradek/core/protocol/statetopic"
	"odradek/dev/testkit/suite"
)

// mirrorOf returns the settings of a mirror that keeps topic names.
func mirrorOf(source *disasterSite, more ...string) []string {
	return append([]string{"connector.class=MirrorSourceConnector",
		"source.cluster.bootstrap.servers=" + source.Addr(1), "refresh.topics.interval.seconds=1",
		"replication.policy.class=org.apache.kafka.connect.mirror.IdentityReplicationPolicy"}, more...)
}

func TestMirrorFollowsARestoredCompactedSource(t *testing.T) {
	east := newDisasterSite(t)
	west := startDisasterSite(t)
	east.CreateTopic("t", 1, tieredConfig, "cleanup.policy=compact")
	west.run(mirrorOf(east, "topics=t")...)
	east.produce("t", "a")
	east.freeze("t")
	east.produce("t", "b c")
	west.expect("t", "a b c")
	east.loseDisk()
	east.restore()
	east.produce("t", "d e f")
	west.expect("t", "a b c d e f")

	// A failback returns just the lost records.
	east.run(mirrorOf(west, "topics=t")...)
	west.produce("t", "g")
	east.expect("t", "a d e f b c g")
	east.produce("t", "h")
	west.expect("t", "a b c d e f g h")
}

func TestMirrorFollowsARestoredTarget(t *testing.T) {
	for _, behind := range [][]string{
		{}, {"source.t"}, {offsetTopic}, {offsetTopic, statetopic.OffsetMapsTopic},
	} {
		t.Run(fmt.Sprint(behind), func(t *testing.T) {
			east := newDisasterSite(t)
			west := startDisasterSite(t)
			east.CreateTopic("t", 1, tieredConfig)
			east.CreateTopic("untiered", 1)
			link := "source.cluster.bootstrap.servers=" + east.Addr(1)
			west.worker("connector.class=MirrorSourceConnector", link)
			east.produce("untiered", "x")
			east.produce("t", "a b b")
			west.expect("source.untiered", "x")
			west.expect("source.t", "a b b")
			west.awaitMapped(3)
			for _, topic := range behind {
				west.freeze(topic)
			}
			east.produce("t", "c c")
			west.expect("source.t", "a b b c c")
			west.loseDisk()
			west.restore()
			east.produce("t", "d")
			west.expect("source.t", "a b b c c d")
			west.expect("source.untiered", "x")

			// An offset from before the restore is still translated.
			var committed kadm.Offsets
			committed.AddOffset("t", 0, 1, -1)
			admin := east.admin()
			east.eventually(func() error { return admin.CommitAllOffsets(t.Context(), "g", committed) })
			west.run("name=groups", "connector.class=MirrorCheckpointConnector", link,
				"sync.group.offsets.enabled=true", "sync.group.offsets.interval.seconds=1")
			suite.Await(t, disasterTimeout, "the translated offset", func() bool {
				got, err := west.gateway.FetchOffsets("g", west.topic("source.t").All())
				return err == nil && got[0].Offset == west.read("source.t")[1].Offset
			})
		})
	}
}

// awaitMapped waits for a segment of an offset map that ends at a source offset. The mirror writes
// it only after the records have committed.
func (s *disasterSite) awaitMapped(end uint64) {
	suite.Await(s, disasterTimeout, "the offset map", func() bool {
		return slices.ContainsFunc(s.read(statetopic.OffsetMapsTopic), func(r gateway.Record) bool {
			return r.Value != nil && binary.BigEndian.Uint64(r.Value[8:]) == end
		})
	})
}

func TestMirrorSparesTheTargetsOwnState(t *testing.T) {
	east := newDisasterSite(t)
	west := startDisasterSite(t)
	const declared = statetopic.Setting + "=schemas"
	spared := []string{"_schemas", "registry", "shop-streams-manifest", "shop-totals-changelog"}
	for _, topic := range append(spared, "price-list-changelog") {
		east.CreateTopic(topic, 1)
		east.produce(topic, "east")
		if topic == "registry" {
			west.CreateTopic(topic, 1, declared)
		} else {
			west.CreateTopic(topic, 1, "message.timestamp.type=CreateTime")
		}
		west.produce(topic, "west")
	}
	copied := []string{"other-registry", "cart-streams-manifest", "cart-items-changelog"}
	for _, topic := range copied {
		east.CreateTopic(topic, 1, declared)
		east.produce(topic, "east")
	}
	p := west.run(mirrorOf(east)...)
	west.expect("price-list-changelog", "west east")
	for _, topic := range copied {
		west.expect(topic, "east")
	}
	for _, topic := range spared {
		p.awaitLog("topic=" + topic + ` reason="the target's own topic`)
		west.expect(topic, "west")
	}
	configs := suite.Must(west.gateway.DescribeConfigs(copied))[0]
	if slices.Contains(configs, gateway.TopicConfig{Name: statetopic.Setting, Value: "schemas"}) {
		t.Errorf("%s was copied", declared)
	}
}
