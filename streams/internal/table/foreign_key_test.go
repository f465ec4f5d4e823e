package table_test

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"odradek/client/gateway"
	"odradek/dev/testkit/suite"
	"odradek/streams"
	"odradek/streams/internal/table"
	"odradek/streams/streamstest"
)

// padded is a codec that appends a suffix, which decoding drops.
type padded func() int

func (suffix padded) Append(dst []byte, v string) ([]byte, error) {
	return fmt.Append(dst, v, "#", suffix()), nil
}

func (padded) Decode(data []byte) (string, error) {
	v, _, _ := strings.Cut(string(data), "#")
	return v, nil
}

// blank is a codec that omits everything, including the foreign key.
type blank struct{ streams.Codec[string] }

func (blank) Append(dst []byte, _ string) ([]byte, error) { return dst, nil }

func firstLetter(_, value string) (string, bool) { return value[:1], value[0] != 'n' }

// foreignKeyTopology joins "l" with "r". Each version encodes the left rows differently, and from
// version 2 on no two encodings are equal.
func foreignKeyTopology(version int, view string, leftJoin bool) *streams.Topology {
	calls := 0
	codec := padded(func() int { calls++; return version + version/2*calls })
	t := streams.NewTopology("app")
	left := streams.FromTable(t, "l", "l", streams.String, streams.Codec[string](codec))
	switch view {
	case "filter":
		left = left.Filter(func(_, _ string) bool { return true })
	case "map":
		mark := func(v string) string { return fmt.Sprint(v, "/", version) }
		left = streams.MapTableValues(left, mark).WithCodec(streams.String)
	case "lossy":
		left = left.WithCodec(blank{streams.String})
	case "join":
		other := streams.FromTable(t, "other", "other", streams.String, streams.String)
		left = streams.LeftJoinTables(left, other, func(l string, _ *string) string { return l })
	}
	right := streams.FromTable(t, "r", "r", streams.String, streams.String)
	pair := func(l string, r *string) string { return leftPair(l[:2], r) }
	var joined *textTable
	if leftJoin {
		joined = streams.LeftJoinForeignKey(left, right, "j", firstLetter, pair, streams.String)
	} else {
		joined = streams.JoinForeignKey(left, right, "j", firstLetter,
			func(l, r string) string { return pair(l, &r) }, streams.String)
	}
	joined.ToStream().To("out", streams.String, streams.String)
	return t
}

// unmarkResponses turns the queued responses into those of the first release.
func unmarkResponses(n *network) {
	for p, records := range n.queues {
		for i := 0; p.Topic == "app-j-responses-repartition" && i < len(records); i++ {
			response, err := table.ParseForeignResponse(records[i].Value)
			suite.NoError(n.t, err)
			response.Partition = p.Partition
			records[i].Value = response.Append(nil)
		}
	}
}

func TestForeignKeyJoinConvergesAcrossEncodings(t *testing.T) {
	suite.QuickChecks(t, 30)
	const partitions = 3
	rapid.Check(t, func(t *rapid.T) {
		view := rapid.SampledFrom([]string{"store", "filter", "map", "lossy", "join"}).Draw(t, "view")
		leftJoin := rapid.Bool().Draw(t, "left join")
		n := newNetwork(t, foreignKeyTopology(0, view, leftJoin), partitions)
		inputs := map[string]rows{"l": {}, "r": {}}
		write := func(topic string, keys, values []string) {
			key := rapid.SampledFrom(keys).Draw(t, "key")
			value := rapid.SampledFrom(append(values, tombstone)).Draw(t, "value")
			r := gateway.Record{Key: []byte(key), Timestamp: rapid.Int64Range(0, 5).Draw(t, "time")}
			if inputs[topic].set(key, value); value != tombstone {
				r.Value = []byte(value)
			}
			n.send(gateway.TopicPartition{Topic: topic, Partition: gateway.Partition(r.Key, partitions)}, r)
		}
		step := func() bool {
			more, err := n.step(func(queues int) int { return rapid.IntRange(0, queues-1).Draw(t, "queue") })
			suite.NoError(n.t, err)
			return more
		}
		for range 80 {
			switch action := rapid.IntRange(0, 11).Draw(t, "action"); action {
			case 0, 1, 2:
				write("l", []string{"k1", "k2"}, []string{"a1", "a2", "b1", "c1", "n1", "n2"})
			case 3, 4:
				write("r", []string{"a", "b", "c"}, []string{"X", "Y", "Z"})
			case 5:
				version := rapid.IntRange(0, 2).Draw(t, "version")
				n.deploy(foreignKeyTopology(version, view, leftJoin), partitions, n.offsets())
			case 6:
				if view != "lossy" { // that needs the marks
					unmarkResponses(n)
				}
			default:
				for range 3 {
					step()
				}
			}
		}
		for step() {
		}
		want := rows{}
		for key, l := range inputs["l"] {
			if r := inputs["r"].get(l[:1]); r != nil || leftJoin {
				want[key] = leftPair(l, r)
			}
		}
		if !maps.Equal(n.out, want) {
			t.Fatalf("the join has %v, want %v", n.out, want)
		}
	})
}

func TestForeignKeyJoinConfirmsARowOnceAfterItsEncodingChanges(t *testing.T) {
	topology, version := streams.NewTopology("app"), 1
	codec := streams.Codec[string](padded(func() int { return version }))
	left := streams.FromTable(topology, "l", "l", streams.String, codec)
	joined := streams.JoinForeignKey(left, burstTable(topology, "r"),
		"j", firstLetter, innerPair, streams.String)
	s := start(t, topology, joined.ToStream(), streamstest.DriverConfig{})
	requests := s.reading("app-j-subscriptions-repartition").out
	s.pipe("r", "a", "X", 1)
	s.pipe("l", "k", "a1", 2)
	version++
	s.pipe("r", "a", "Y", 3)
	s.pipe("r", "a", "Z", 4)
	s.expect("k=(a1 X)@2", "k=(a1 Y)@3", "k=(a1 Z)@4")
	sent := requests.ReadValues()
	if len(sent) != 3 {
		t.Fatalf("%d requests, want a subscription, a confirmation and a renewal", len(sent))
	}
	renewal, err := table.ParseForeignRequest([]byte(*sent[2]))
	if want := table.ValueHashOf([]byte("a1#2")); err != nil || renewal.Hash != want {
		t.Errorf("the subscription has the hash %x, %v; want %x", renewal.Hash, err, want)
	}
}

func TestForeignKeyJoinDoesNotConfirmSupersededResponses(t *testing.T) {
	n := newNetwork(t, foreignKeyTopology(0, "store", true), 1)
	for i := range int64(10) {
		n.send(gateway.TopicPartition{Topic: "l"},
			gateway.Record{Key: []byte("k"), Value: fmt.Append(nil, "a", i), Timestamp: i})
	}
	suite.NoError(n.t, n.drain())
	var produced int64
	for _, task := range n.tasks {
		produced += task.Counters().Produced
	}
	if produced != 21 {
		t.Errorf("%d records were produced, want 10 requests, 10 responses and 1 result", produced)
	}
}
