package registry

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/gateway"
	"odradek/client/gateway/franz"
	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
	"odradek/schema"
	"odradek/schema/registry/instance"
	"odradek/schema/registry/state"
)

// noTick keeps the clock from skipping IDs, which would hide the faults of other safeguards.
const noTick = 24 * time.Hour

// site is a cluster, and the log of the instances on it.
type site struct {
	testing.TB
	*nodetest.Cluster
	admin   *franz.Gateway
	timeout time.Duration
	log     suite.Log
}

func newSite(t testing.TB, options ...nodetest.Option) *site {
	s := &site{TB: t, Cluster: nodetest.Start(t, options...)}
	if _, ok := t.(*testing.T); ok {
		s.timeout = 3 * time.Second
	}
	s.admin = suite.Must(s.connect(t.Context())).(*franz.Gateway)
	t.Cleanup(s.admin.Close)
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(s.log.String())
		}
	})
	return s
}

func (s *site) connect(ctx context.Context) (gateway.Gateway, error) {
	return franz.New(ctx, slog.New(slog.DiscardHandler), kgo.SeedBrokers(s.Addrs()...))
}

func (s *site) open() *Registry {
	r := suite.Must(Open(Config{Connect: s.connect, timeout: s.timeout, idTick: noTick,
		Logger: slog.New(slog.NewTextHandler(&s.log, nil))}))
	s.Cleanup(r.Close)
	return r
}

func (s *site) awaitLog(text string) {
	s.Helper()
	suite.Eventually(s, time.Minute, func() error {
		if !strings.Contains(s.log.String(), text) {
			return fmt.Errorf("the log lacks %q", text)
		}
		return nil
	})
}

// register retries while the registry is unavailable, as a client does.
func (s *site) register(r *Registry, subject string, n int) (id int) {
	s.Helper()
	suite.Eventually(s, time.Minute, func() (err error) {
		if id, err = r.Register(s.Context(), subject, numbered(n), false); !schema.Outage(err) {
			suite.MustSucceed(err)
		}
		return err
	})
	return id
}

func (s *site) deleteTopics(names ...string) {
	for _, t := range suite.Must(s.admin.DescribeTopics(names)) {
		suite.MustSucceed(s.admin.DeleteTopics([][16]byte{t.ID}))
	}
}

func (s *site) produce(records ...state.Record) {
	p := suite.Must(s.admin.NewProducer(gateway.ProducerConfig{Timeout: time.Minute}))
	defer p.Close()
	for _, r := range records {
		p.Send(gateway.TopicPartition{Topic: DefaultTopic},
			gateway.Record{Key: r.Key, Value: r.Value, Timestamp: time.Now().UnixMilli()})
	}
	suite.MustSucceed(p.Commit(gateway.Generation{}, nil).Err)
}

func (s *site) end() int64 {
	return suite.Must(s.admin.ListOffsets(gateway.HighWatermark,
		[]gateway.TopicPartition{{Topic: DefaultTopic}}))[0]
}

// numbered returns distinct schemas that are all compatible.
func numbered(n int) schema.Definition {
	return schema.Definition{Text: fmt.Sprintf(
		`{"type":"record","name":"R","fields":[{"name":"f%d","type":"int","default":0}]}`, n)}
}

func wantError(t testing.TB, err error, code int, text string) {
	t.Helper()
	if e, ok := errors.AsType[*state.Error](err); !ok || e.Code != code ||
		!strings.Contains(e.Message, text) {
		t.Errorf("got %#v, want code %d and %q", err, code, text)
	}
}

func TestInstancesShareTheTopic(t *testing.T) {
	t.Parallel()
	s, ctx := newSite(t), t.Context()
	instances := []*Registry{s.open(), s.open(), s.open()}
	const count = 90
	ids := make([]int, count)
	var clients sync.WaitGroup
	for n := range count {
		clients.Go(func() {
			ids[n] = s.register(instances[n%3], fmt.Sprint("s", n%5), n)
			if v, err := instances[(n+1)%3].ByID(ctx, "", ids[n]); v.Text != numbered(n).Text {
				t.Errorf("ID %d of schema %d is %s, %v at another instance", ids[n], n, v.Text, err)
			}
		})
	}
	clients.Wait()
	if v := suite.Must(instances[0].ByVersion(ctx, "s0", schema.Latest)); v.Version != count/5 {
		t.Errorf("the latest version is %d, want %d", v.Version, count/5)
	}
	// Each deletion of the latest version must take effect exactly once, although they fence each
	// other.
	for n := range 9 {
		clients.Go(func() { suite.Must(instances[n%3].DeleteVersion(ctx, "s0", schema.Latest, false)) })
	}
	clients.Wait()
	if v := suite.Must(s.open().ByVersion(ctx, "s0", schema.Latest)); v.Version != count/5-9 {
		t.Errorf("the latest version is %d after 9 deletions, want %d", v.Version, count/5-9)
	}
}

func TestOutage(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	s := newSite(t)
	r := s.open()
	id := s.register(r, "a", 1)
	s.Stop(1)
	late := s.open()
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	_, err := r.ByID(ctx, "", id+1)
	wantError(t, err, state.CodeTimeout, "_schemas")
	if _, err := late.ByID(ctx, "", id); !schema.Outage(err) || late.Ready() == nil {
		t.Errorf("an instance that has loaded nothing returns %v, and is ready: %v", err, late.Ready())
	}
	// The context has ended, so these cannot wait for anything.
	suite.Must(r.ByID(ctx, "", id))
	suite.Must(r.ByVersion(ctx, "a", 1))
	s.Restart(1)
	if a, b := s.register(late, "a", 2), s.register(r, "a", 3); a != id+1 || b != id+2 {
		t.Errorf("the next IDs are %d and %d", a, b)
	}
}

func TestLostTopic(t *testing.T) {
	t.Parallel()
	truncate := func(s *site) {
		suite.MustSucceed(s.admin.DeleteRecords([]gateway.Offset{
			{TopicPartition: gateway.TopicPartition{Topic: DefaultTopic}, Offset: s.end()}}))
	}
	for _, c := range []struct {
		name    string
		running bool
		lose    func(*site)
	}{
		{"deleted while down", false, func(s *site) { s.deleteTopics("_schemas") }},
		{"deleted while running", true, func(s *site) { s.deleteTopics("_schemas") }},
		{"replaced by an unwritable topic", false, func(s *site) {
			s.deleteTopics("_schemas")
			s.CreateTopic(DefaultTopic, 1)
			r := s.open()
			defer r.Close()
			s.awaitLog("the topic has lost schemas")
			setPolicy(s, "compact")
		}},
		{"both deleted while running", true,
			func(s *site) { s.deleteTopics("_schemas", "_schemas_ids") }},
		{"truncated while running", true, func(s *site) {
			setPolicy(s, "delete")
			truncate(s)
			setPolicy(s, "compact")
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			s, ctx := newSite(t), t.Context()
			r := s.open()
			s.register(r, "a", 1)
			s.register(r, ":.other:a", 1)
			if !c.running {
				r.Close()
			}
			if c.lose(s); !c.running {
				r = s.open()
			}
			s.awaitLog("the topic has lost schemas")
			_, err := r.ByID(ctx, "", 1)
			wantError(t, err, state.CodeSchemaNotFound, "not found")
			if a, b := s.register(r, "a", 2), s.register(s.open(), ":.other:b", 2); a != 2 || b != 2 {
				t.Errorf("the new IDs are %d and %d, want 2 and 2", a, b)
			}
			suite.MustSucceed(r.SetMode(ctx, "a", state.Import, true))
			suite.Must(r.Add(ctx, state.Registration{Subject: "a", Definition: numbered(1), ID: 1}))
			if v := suite.Must(r.ByID(ctx, "", 1)); v.Text != numbered(1).Text {
				t.Errorf("after the import, ID 1 is %s", v.Text)
			}
		})
	}
}

func TestRejectedTopics(t *testing.T) {
	t.Parallel()
	s, ctx := newSite(t, nodetest.Topic(DefaultTopic, 2)), t.Context()
	r := s.open()
	_, err := r.Current(ctx)
	wantError(t, err, state.CodeStorage, "it has 2 partitions")
	wantError(t, r.Ready(), state.CodeStorage, "it has 2 partitions")
	r.Close()

	s.deleteTopics(DefaultTopic)
	s.CreateTopic(DefaultTopic, 1, "max.message.bytes=2000")
	r = s.open()
	_, err = r.Register(ctx, "a", numbered(1), false)
	wantError(t, err, state.CodeStorage, "set cleanup.policy=compact")
	setPolicy(s, "compact")
	s.register(r, "a", 1)
	_, err = r.Register(ctx, "b", schema.Definition{Type: schema.JSON,
		Text: `{"title":"` + strings.Repeat("x", 2000) + `"}`}, false)
	wantError(t, err, state.CodeTooLarge, "takes 2000")
}

func TestTakeover(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	s := newSite(t, nodetest.Topic(DefaultTopic, 1, "cleanup.policy=compact"),
		nodetest.Setting("group.initial.rebalance.delay.ms", "0"))
	s.produce(state.Record{Key: []byte(`{"subject":"a","version":1,"magic":1,"keytype":"SCHEMA"}`),
		Value: []byte(`{"subject":"a","version":1,"id":41,"schema":"{\"type\": \"int\"}"}`)})
	old := suite.Must(s.admin.NewMember(gateway.MemberConfig{Group: "schema-registry",
		ProtocolType: "sr", Protocol: "v0", SessionTimeout: time.Minute, RebalanceTimeout: time.Minute,
		HeartbeatInterval: time.Second,
		Assign: func([]gateway.MemberMetadata) ([][]byte, error) {
			return [][]byte{{}}, nil
		}}))
	suite.Eventually(s, time.Minute, func() error { _, err := old.Join(nil); return err })

	r, ctx := s.open(), t.Context()
	if id := suite.Must(r.Register(ctx, "a", schema.Definition{Text: `"int"`}, false)); id != 41 {
		t.Errorf("the known schema has ID %d", id)
	}
	_, err := r.Register(ctx, "b", numbered(1), false)
	wantError(t, err, state.CodeStorage, `group "schema-registry" has members`)
	if end := s.end(); end != 1 {
		t.Errorf("the topic has grown to offset %d while the old registry is running", end)
	}
	old.Leave()

	// Without any request, the instance saves the highest ID and ends the topic with a record.
	suite.Eventually(s, time.Minute, func() error {
		if end := s.end(); end < 5 || !endsInRecord(s, end) {
			return errors.New("the topic does not end in a record")
		}
		return nil
	})
	r.Close()
	s.deleteTopics(DefaultTopic)
	if id := s.register(s.open(), "b", 1); id != 42 {
		t.Errorf("the next ID is %d, want 42", id)
	}
}

func endsInRecord(s *site, end int64) bool {
	reader := suite.Must(s.admin.NewReader(gateway.ReaderConfig{}))
	defer reader.Close()
	reader.Assign(gateway.TopicPartition{Topic: DefaultTopic}, end-1)
	for {
		for _, b := range suite.Must(reader.Poll(time.Second)) {
			return len(b.Records) > 0 && b.Records[0].Offset == end-1
		}
	}
}

func setPolicy(s *site, policy string) {
	client := suite.Must(kgo.NewClient(kgo.SeedBrokers(s.Addrs()...)))
	defer client.Close()
	responses := suite.Must(kadm.NewClient(client).AlterTopicConfigs(s.Context(),
		[]kadm.AlterConfig{{Name: "cleanup.policy", Value: &policy}}, DefaultTopic))
	suite.MustSucceed(responses[0].Err)
}

// staleGateway lists the offsets of a longer topic once, as a broker does that still has a deleted
// topic of the same name.
type staleGateway struct {
	gateway.Gateway
	listed bool
}

func (g *staleGateway) ListOffsets(
	b gateway.Boundary, partitions []gateway.TopicPartition,
) ([]int64, error) {
	offsets, err := g.Gateway.ListOffsets(b, partitions)
	if err == nil && b == gateway.LastStableOffset && !g.listed {
		offsets[0], g.listed = offsets[0]+1000, true
	}
	return offsets, err
}

func TestLoadOfATopicThatEndsEarly(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	s := newSite(t)
	s.register(s.open(), "a", 1)
	follower := instance.NewFollower(&staleGateway{Gateway: s.admin},
		instance.Config{Timeout: s.timeout})
	defer follower.Close()
	suite.Eventually(s, time.Minute, func() error {
		_, err := follower.CatchUp(instance.Offsets{})
		return err
	})
	suite.Must(follower.Snapshot().State.ByID("", 1))
}

func TestExistingTopicIsDeclaredAsState(t *testing.T) {
	t.Parallel()
	s := newSite(t, nodetest.Topic("own", 1, "cleanup.policy=compact", "state.kind=none"),
		nodetest.Topic("own_ids", 1, "cleanup.policy=compact"))
	r := suite.Must(Open(Config{Connect: s.connect, Topic: "own", timeout: s.timeout}))
	defer r.Close()
	suite.Eventually(t, time.Minute, func() error {
		configs := suite.Must(s.admin.DescribeConfigs([]string{"own", "own_ids"}))
		for i, kind := range []string{"none", "schema-ids"} {
			if !slices.Contains(configs[i], gateway.TopicConfig{Name: "state.kind", Value: kind}) {
				return fmt.Errorf("no state.kind=%s in %v", kind, configs[i])
			}
		}
		return nil
	})
}

func TestTopicOfAnotherApplicationIsNotWritten(t *testing.T) {
	t.Parallel()
	s := newSite(t, nodetest.Topic("customers", 1, "cleanup.policy=compact"))
	p := suite.Must(s.admin.NewProducer(gateway.ProducerConfig{Timeout: time.Minute}))
	defer p.Close()
	p.Send(gateway.TopicPartition{Topic: "customers"}, gateway.Record{Key: []byte("ann")})
	suite.MustSucceed(p.Commit(gateway.Generation{}, nil).Err)
	r := suite.Must(Open(Config{Connect: s.connect, Topic: "customers", timeout: s.timeout}))
	defer r.Close()
	suite.Eventually(t, time.Minute, r.Ready)
	_, err := r.Register(t.Context(), "a", numbered(1), false)
	wantError(t, err, state.CodeStorage, "give this registry another topic")
}

func TestReadsWithAnUnreachableFollower(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	s := newSite(t, nodetest.Nodes(3))
	client := suite.Must(kgo.NewClient(kgo.SeedBrokers(s.Addrs()...)))
	defer client.Close()
	admin := kadm.NewClient(client)
	configs := map[string]*string{"min.insync.replicas": new("2")}
	suite.Must(admin.CreateTopic(t.Context(), 1, 3, configs, "t"))
	suite.Eventually(t, time.Minute, func() error {
		metadata := suite.Must(admin.Metadata(t.Context(), "t"))
		follower := metadata.Topics["t"].Partitions[0].Leader%3 + 1
		end, err := gateway.ConfirmEnd(gateway.TopicPartition{Topic: "t"},
			func(to *kmsg.MetadataResponseBroker, q kmsg.Request) (kmsg.Response, error) {
				switch {
				case to == nil:
					return client.Request(t.Context(), q)
				case to.NodeID == follower:
					return nil, errors.New("unreachable")
				}
				return client.Broker(int(to.NodeID)).Request(t.Context(), q)
			})
		if end.Offset != 0 {
			return errors.New("the topic is unknown")
		}
		return err
	})
}
