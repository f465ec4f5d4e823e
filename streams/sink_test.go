package streams_test

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/gateway"
	"odradek/dev/testkit/suite"
	"odradek/streams"
	"odradek/streams/streamstest"
)

type textDestination = streams.Destination[string, string]

func topicInValue(r textRecord) string { return r.Value }

func writingTo(to textDestination) *streams.Topology {
	t, text := streams.NewTopology("app"), streams.String
	streams.From(t, "in", text, text).ToWith(to, text, text)
	return t
}

func TestDestinationFailures(t *testing.T) {
	topology := writingTo(textDestination{
		TopicFor: topicInValue,
		Partition: func(key, _ string, _ int32) int32 {
			n, _ := strconv.Atoi(key)
			return int32(n)
		},
	})
	expectMatch(t, topology, `ToWith \(topic per record\)`)
	for _, test := range []struct{ partition, topic, want string }{
		{"1", "t", `returned 1 for topic "t"; return 0 to 0`},
		{"-1", "t", `returned -1`},
		{"0", "", `invalid topic name ""`},
		{"0", "..", `invalid topic name`},
		{"0", "a b", `invalid topic name "a b"`},
		{"0", strings.Repeat("a", 250), `invalid topic name`},
		{"0", "app-x-changelog", `internal to the application`},
		{"0", "__consumer_offsets", `internal to the brokers`},
	} {
		d := streamstest.NewDriver(t, topology, withDeadLetters())
		streamstest.Input(d, "in", streams.String, streams.String).Pipe(test.partition, test.topic)
		expectMatch(t, d.Failures(), `ToWith .* at sink_test.go:\d+: .*`+test.want)
	}
	for _, to := range []textDestination{{}, {Topic: "t", TopicFor: topicInValue}} {
		_, err := streams.NewApp(writingTo(to), streams.Config{})
		expectMatch(t, err, "set exactly one of")
	}
}

func TestRouteIntoOwnPatternStops(t *testing.T) {
	topology, text := streams.NewTopology("app"), streams.String
	to := textDestination{TopicFor: topicInValue}
	streams.From(topology, "in", text, text).ToWith(to, text, text)
	streams.FromPattern(topology, "logs-.*", text, text).To("out", text, text)
	s := newSteppedTask(t, topology, withEngine(streams.ErrorPolicy{Skip: true}))
	s.add("in", "logs-eu", 1)
	_, err := s.Process(0)
	expectMatch(t, err, `matches output topic "logs-eu"`)
}

func TestRouteIntoOwnInputStops(t *testing.T) {
	topology := writingTo(textDestination{TopicFor: topicInValue})
	s := newSteppedTask(t, topology, withEngine(streams.ErrorPolicy{Skip: true}))
	s.add("in", "in", 1)
	_, err := s.Process(0)
	expectMatch(t, err, `TopicFor returned "in", which the application reads`)
}

func TestRoutesAreReplayed(t *testing.T) {
	topology := writingTo(textDestination{
		TopicFor: topicInValue, Partition: func(_, _ string, n int32) int32 { return n - 1 },
	})
	config, counts := withEngine(streams.ErrorPolicy{Skip: true}), map[string]int32{}
	config.Routes.Lookup = func(topic string, _ bool) (int32, error) {
		if topic == "collides" {
			return 0, gateway.ErrInvalid
		}
		return counts[topic], nil
	}
	s := newSteppedTask(t, topology, config)
	for _, topic := range []string{"out", "a", "collides"} {
		s.add("in", topic, 1)
	}
	s.run()
	s.expect("out-0:out")
	counts["a"] = 3
	s.Wake()
	s.run()
	counts["a"] = 5
	s.add("in", "a", 1)
	s.run()
	s.expect("out-0:out a-2:a a-4:a")
	s.expectReplay(topology, config.Policy)
}

func TestDeniedRouteStopsUnderEveryPolicy(t *testing.T) {
	t.Parallel()
	brokers, login := startSecureBroker(t)
	ctx, cancel := context.WithTimeout(t.Context(), suite.WaitTimeout)
	defer cancel()
	admin, err := kgo.NewClient(append(login("admin", "secret"), kgo.SeedBrokers(brokers...),
		kgo.DisableClientMetrics())...)
	if err != nil {
		t.Fatal(err)
	}
	defer admin.Close()
	_, err = kadm.NewClient(admin).CreateACLs(ctx, kadm.NewACLs().Allow("User:shop").
		Topics("shop-").Groups("shop").TransactionalIDs("shop-").
		ResourcePatternType(kadm.ACLPatternPrefixed).
		Operations(kadm.OpRead, kadm.OpWrite, kadm.OpCreate, kadm.OpDelete))
	for _, topic := range []string{"shop-eu", "payroll"} {
		input := &kgo.Record{Topic: "shop-in", Key: []byte("k"), Value: []byte(topic)}
		if err := errors.Join(err, admin.ProduceSync(ctx, input).FirstErr()); err != nil {
			t.Fatal(err)
		}
	}
	topology, text := streams.NewTopology("shop"), streams.String
	streams.From(topology, "shop-in", text, text).
		ToWith(textDestination{TopicFor: topicInValue}, text, text)
	err = streams.Run(ctx, topology, streams.Config{
		Bootstrap: brokers, ClientOptions: login("shop", "secret"), StateDir: t.TempDir(),
		OnError: streams.ErrorPolicy{Skip: true}})
	expectMatch(t, fmt.Sprint(err), `offset 1: .*allow Write on output topic "payroll"`)
}
