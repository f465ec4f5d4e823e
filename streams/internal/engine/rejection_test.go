package engine_test

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
	"odradek/streams"
)

type (
	limitScenario = func(f *fixture, denied bool)
	textRecord    = streams.Record[string, string]
	textContext   = streams.Context[string, string, string]
)

// numbering writes each record's number to the topic "out". A record's value selects a fault of
// that output, or the size to which the output is padded.
func numbering() *streams.Topology {
	t := streams.NewTopology("app")
	store := streams.NewStore(t, "numbers", streams.String, streams.String)
	number := func(c *textContext, r textRecord) error {
		marks, _ := store.Get(c, "n")
		store.Put(c, "n", marks+"x")
		out := textRecord{Key: r.Key, Value: strconv.Itoa(len(marks) + 1)}
		switch size, _ := strconv.Atoi(r.Value); r.Value {
		case "null":
			out.NullKey = true
		case "future":
			out.Time = time.Now().Add(2 * time.Hour)
		case "random":
			out.Value += strings.Repeat(" ", 3000) + rand.Text()
		case "store":
			store.Put(c, r.Key, strings.Repeat("x", 1_100_000))
		case "timer":
			c.SetTimer(streams.Timer[string]{Key: r.Key, Time: c.Now(), WallClock: true})
		default:
			out.Value += strings.Repeat(" ", size)
		}
		c.Forward(out)
		return nil
	}
	fire := func(c *textContext, timer streams.Timer[string]) error {
		c.Emit(timer.Key, strings.Repeat(" ", 3000)+rand.Text())
		return nil
	}
	streams.Process(from(t, "in"), "number", streams.Processor[string, string, string, string]{
		OnRecord: number, OnTimer: fire, Stores: []streams.AnyStore{store},
	}).To("out", streams.String, streams.String)
	return t
}

// limitScenarios runs each scenario with and without the permission to read configs.
func limitScenarios(t *testing.T, all map[string]limitScenario) {
	t.Parallel()
	var running sync.WaitGroup
	for name, scenario := range all {
		for _, denied := range []bool{false, true} {
			running.Go(func() {
				t.Run(fmt.Sprintf("%s/denied=%t", name, denied),
					func(t *testing.T) { scenario(newLimitFixture(t, denied), denied) })
			})
		}
	}
	running.Wait()
}

func newLimitFixture(t *testing.T, denied bool) *fixture {
	f := newFixture(t, nodetest.Topic("in", 1),
		nodetest.Setting("allow.everyone.if.no.acl.found", "true"),
		nodetest.Setting("authorizer.class.name",
			"org.apache.kafka.metadata.authorizer.StandardAuthorizer"))
	f.client = f.newClient(kgo.ProducerBatchMaxBytes(4 << 20))
	if denied {
		topics := func() *kadm.ACLBuilder {
			return kadm.NewACLs().Topics("*").ResourcePatternType(kadm.ACLPatternLiteral)
		}
		f.succeed(f.admin.CreateACLs(f.Context(), topics().Allow("User:*").Operations(kadm.OpAll)))
		f.succeed(f.admin.CreateACLs(f.Context(),
			topics().Deny("User:*").Operations(kadm.OpDescribeConfigs)))
	}
	return f
}

// createLimited creates a topic with configs of the form name=value.
func (f *fixture) createLimited(topic string, configs ...string) {
	values := map[string]*string{}
	for _, config := range configs {
		name, value, _ := strings.Cut(config, "=")
		values[name] = &value
	}
	f.succeed(f.admin.CreateTopic(f.Context(), 1, 1, values, topic))
}

func (f *fixture) setOutputLimit(bytes string) {
	f.succeed(f.admin.AlterTopicConfigs(f.Context(),
		[]kadm.AlterConfig{{Name: "max.message.bytes", Value: &bytes}}, "out"))
}

// feed writes the input of numbering. The keys are "k0", "k1" and so on.
func (f *fixture) feed(values ...string) {
	var records []*kgo.Record
	for i, value := range values {
		records = append(records,
			&kgo.Record{Topic: "in", Key: fmt.Append(nil, "k", i), Value: []byte(value)})
	}
	suite.NoError(f, f.client.ProduceSync(f.Context(), records...).FirstErr())
}

// expectNumbers checks that the output is the numbers from 1 to n.
func (f *fixture) expectNumbers(n int) {
	f.Helper()
	for i, r := range f.read("out", n) {
		if got := strings.TrimSpace(string(r.Value)); got != strconv.Itoa(i+1) || i >= n {
			f.Fatalf("output %d of %d is %.20q", i+1, n, got)
		}
	}
}

func headerOf(r *kgo.Record, key string) string {
	for _, h := range r.Headers {
		if h.Key == key {
			return string(h.Value)
		}
	}
	return ""
}

func rejectedToDeadLetters(options ...kgo.Opt) streams.Config {
	return streams.Config{ClientOptions: options,
		OnError: streams.ErrorPolicy{DeadLetterTopic: "dead", RejectedOutput: true}}
}

func TestBatchesFitTheTopic(t *testing.T) {
	suite.LongOnly(t)
	limitScenarios(t, map[string]limitScenario{
		"changing limit": func(f *fixture, denied bool) {
			f.createLimited("out", "max.message.bytes=20000")
			backlog := slices.Repeat([]string{"500"}, 200)
			f.feed(backlog...)
			in := f.start(numbering(), streams.Config{})
			f.expectNumbers(200)
			if failed := in.Metrics().FailedCommits; failed > 0 && !denied {
				f.Errorf("%d commits failed, although the limit is known", failed)
			}
			f.setOutputLimit("4000")
			f.feed(backlog...)
			f.expectNumbers(400)
			f.setOutputLimit("3000000")
			f.feed("0", "2000000", "0")
			f.expectNumbers(403)
			in.stop()
		},
		"compression": func(f *fixture, _ bool) {
			f.createLimited("out", "max.message.bytes=2000")
			f.feed("0", "100000", "0")
			in := f.start(numbering(), streams.Config{
				ClientOptions: []kgo.Opt{kgo.ProducerBatchCompression(kgo.GzipCompression())}})
			f.expectNumbers(3)
			in.stop()
		},
	})
}

func TestRejectedOutputStops(t *testing.T) {
	suite.LongOnly(t)
	stops := func(config streams.Config, value string, offset int64, want ...string) limitScenario {
		return func(f *fixture, _ bool) {
			f.createLimited("out", "max.message.bytes=2000", "cleanup.policy=compact")
			f.feed("0", "0", value, "0")
			in := f.start(numbering(), config)
			for _, text := range want {
				in.expectError(text)
			}
			if failure, ok := errors.AsType[*streams.RecordError](in.wait()); ok != (value != "store") ||
				ok && (failure.Topic != "in" || failure.Offset != offset) {
				f.Fatalf("Run returned %v, want offset %d", in.wait(), offset)
			}
			if offset > 0 {
				f.expectNumbers(2)
			}
		}
	}
	skip := streams.Config{OnError: streams.ErrorPolicy{Skip: true}}
	explicit := streams.Config{ClientOptions: []kgo.Opt{kgo.ProducerBatchMaxBytes(1000)}}
	limitScenarios(t, map[string]limitScenario{
		"size": stops(skip, "5000", 2,
			`key "k2" to topic out`, "max.message.bytes", "ErrorPolicy.RejectedOutput"),
		"client": stops(explicit, "1500", 2, "kgo.ProducerBatchMaxBytes"),
		"timer":  stops(skip, "timer", -1, "timer of", `key "k2" to topic out`),
		"changelog": stops(rejectedToDeadLetters(), "store", 0,
			`key "k2" of store "numbers"`, "max.message.bytes"),
	})
}

func TestRejectedOutputFollowsThePolicy(t *testing.T) {
	suite.LongOnly(t)
	limitScenarios(t, map[string]limitScenario{
		"causes": func(f *fixture, _ bool) {
			f.createLimited("out", "max.message.bytes=2000", "cleanup.policy=compact",
				"message.timestamp.after.max.ms=3600000")
			f.feed("0", "5000", "0", "null", "0", "future", "0", "random", "0")
			in := f.start(numbering(), rejectedToDeadLetters())
			f.expectNumbers(5)
			remedies := []string{"message.bytes", "cleanup.policy", "after.max.ms", "message.bytes"}
			for i, r := range f.read("dead", len(remedies)) {
				offset := headerOf(r, streams.HeaderErrorOffset)
				message := headerOf(r, streams.HeaderErrorMessage)
				if offset != strconv.Itoa(2*i+1) || !strings.Contains(message, remedies[i]) {
					f.Errorf("dead letter %d has offset %s and the message %q", i, offset, message)
				}
			}
			f.setOutputLimit("10000")
			f.feed("5000")
			f.expectNumbers(6)
			in.stop()
		},
		"many": func(f *fixture, denied bool) {
			n := map[bool]int{false: 200, true: 3}[denied]
			f.createLimited("out", "max.message.bytes=2000", "cleanup.policy=compact")
			f.feed(slices.Repeat([]string{"null", "5000", "0"}, n)...)
			in := f.start(numbering(), rejectedToDeadLetters())
			f.expectNumbers(n)
			in.stop()
			if m := in.Metrics(); m.DeadLettered != int64(2*n) || !denied && m.FailedCommits > 2 {
				f.Errorf("%d dead letters took %d failed commits", m.DeadLettered, m.FailedCommits)
			}
		},
	})
}

// padded replaces each value, which is a number, with that many spaces.
func padded[K any](s *streams.Stream[K, string]) *streams.Stream[K, string] {
	return streams.MapValues(s, func(value string) string {
		size, _ := strconv.Atoi(value)
		return strings.Repeat(" ", size)
	})
}

// expectKeys checks the keys of a topic's records. It ignores repetitions if they are allowed.
func (f *fixture) expectKeys(topic string, repeats bool, want ...string) {
	f.Helper()
	var got []string
	for n := len(want); len(got) < len(want); n++ {
		got = nil
		for _, r := range f.read(topic, n) {
			if key := string(r.Key); !repeats || !slices.Contains(got, key) {
				got = append(got, key)
			}
		}
	}
	if !slices.Equal(got, want) {
		f.Fatalf("the keys in %s are %q, want %q", topic, got, want)
	}
}

func TestRejectedOutputOfEachOperator(t *testing.T) {
	suite.LongOnly(t)
	type stream = *streams.Stream[string, string]
	last := func(_, value string) string { return value }
	rejects := func(topic string, atLeastOnce bool, build func(stream) stream) limitScenario {
		return func(f *fixture, _ bool) {
			f.createLimited(topic, "max.message.bytes=2000", "retention.ms=-1")
			var records []*kgo.Record
			for i, size := range []string{"1", "5000", "1", "5000", "1", "1"} {
				records = append(records, &kgo.Record{Topic: "in", Key: fmt.Append(nil, "k", i),
					Value: []byte(size), Timestamp: time.Unix(int64(1000+i), 0)})
			}
			suite.NoError(f, f.client.ProduceSync(f.Context(), records...).FirstErr())
			topology, config := streams.NewTopology("app"), rejectedToDeadLetters()
			build(from(topology, "in")).Filter(func(key, _ string) bool { return key != "k5" }).
				To("out", streams.String, streams.String)
			config.AtLeastOnce = atLeastOnce
			in := f.start(topology, config)
			f.expectKeys("out", atLeastOnce, "k0", "k2", "k4")
			f.await("the dead letters", func() bool { return in.Metrics().DeadLettered >= 2 })
			if in.stop(); in.Metrics().DeadLettered != 2 {
				f.Errorf("got %d dead letters, want 2", in.Metrics().DeadLettered)
			}
			for _, r := range f.read("dead", 2) {
				if !strings.Contains(string(r.Key), "k1") && !strings.Contains(string(r.Key), "k3") {
					f.Errorf("the key %q was dead-lettered", r.Key)
				}
			}
		}
	}
	limitScenarios(t, map[string]limitScenario{
		"at least once": rejects("out", true, padded[string]),
		"repartition": rejects(repartition, false,
			func(s stream) stream { return padded(s).Repartition("words", 1) }),
		"coalesced": rejects("out", false, func(s stream) stream {
			return padded(s.GroupByKey().Reduce("last", last).Coalesce().ToStream())
		}),
		"windows": rejects("out", false, func(s stream) stream {
			windows := streams.TumblingWindows(time.Second).Grace(0).EmitOnClose()
			closed := streams.WindowedBy(s.GroupByKey(), windows).Reduce("last", last).ToStream()
			return streams.SelectKey(padded(closed),
				func(w streams.Windowed[string], _ string) string { return w.Key })
		}),
	})
}

func TestDeadLettersAreRepaired(t *testing.T) {
	suite.LongOnly(t)
	repairs := func(f *fixture, _ bool) {
		f.createLimited("dead", "max.message.bytes=2000", "cleanup.policy=compact",
			"message.timestamp.before.max.ms=3600000")
		large := []byte(strings.Repeat("x", 5000))
		suite.NoError(f, f.client.ProduceSync(f.Context(),
			&kgo.Record{Topic: "in", Key: []byte("k"), Value: large},
			&kgo.Record{Topic: "in", Value: large, Timestamp: time.UnixMilli(7)},
			&kgo.Record{Topic: "in", Key: []byte("k"), Value: []byte("x")},
		).FirstErr())
		t := streams.NewTopology("app")
		streams.From(t, "in", streams.String, streams.Decimal).To("out", streams.String, streams.Decimal)
		in := f.start(t, streams.Config{OnError: streams.ErrorPolicy{DeadLetterTopic: "dead"}})
		var got []string
		for _, r := range f.read("dead", 3) {
			got = append(got, fmt.Sprintf("%s, %s, %s", r.Key,
				cmp.Or(headerOf(r, streams.HeaderErrorTruncated), "complete"),
				cmp.Or(headerOf(r, streams.HeaderErrorReplaced), "original")))
		}
		if want := []string{
			"k, key=1 value=5000 headers=0, original",
			"in-0-1, key=0 value=5000 headers=0, key=null timestamp=7",
			"k, complete, original",
		}; !slices.Equal(got, want) {
			f.Errorf("the dead letters are %q, want %q", got, want)
		}
		in.stop()
	}
	limitScenarios(t, map[string]limitScenario{
		"repairs": repairs,
		"nothing fits": func(f *fixture, _ bool) {
			f.createLimited("out", "cleanup.policy=compact")
			f.createLimited("dead", "max.message.bytes=100")
			f.feed("null")
			f.start(numbering(), rejectedToDeadLetters()).expectError("even a minimal dead letter")
		},
	})
}
