package streams_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/testkit/suite"
	"odradek/netio/wait"
	"odradek/node/nodetest"
	"odradek/streams"
	"odradek/streams/streamstest"
)

func versionedFor(millis time.Duration) streams.StoreOption {
	return streams.Versioned(millis * time.Millisecond)
}

func pricesOf(t *streams.Topology, options ...streams.StoreOption) textTable {
	return streams.FromTable(t, "prices", "prices", streams.String, streams.String, options...)
}

func priceOrNone(_ string, price *string) string {
	if price == nil {
		return "none"
	}
	return *price
}

// pricing writes the price of each record of "in" to "out". The price "bad" fails after it has
// been stored.
func pricing(options ...streams.StoreOption) *streams.Topology {
	t := streams.NewTopology("app")
	prices := pricesOf(t, options...)
	streams.TryMapValues(prices.ToStream(), func(price string) (string, error) {
		if price == "bad" {
			return "", errors.New("bad price")
		}
		return price, nil
	})
	streams.LeftJoinTable(input(t, "in"), prices, "join", priceOrNone).
		To("out", streams.String, streams.String)
	return t
}

type pricingApp struct {
	*textApp
	prices *streamstest.InputTopic[string, string]
}

func newPricingApp(t *testing.T, topology *streams.Topology) pricingApp {
	text := streams.String
	config := streamstest.DriverConfig{OnError: streams.ErrorPolicy{Skip: true}, ManualCommit: true}
	d := streamstest.NewDriver(t, topology, config)
	in, out := streamstest.Input(d, "in", text, text), streamstest.Output(d, "out", text, text)
	return pricingApp{&textApp{d, t, in, out}, streamstest.Input(d, "prices", text, text)}
}

// set updates a price. The price "none" is a deletion.
func (a pricingApp) set(key, price string, millis int64) {
	a.prices.PipeRecord(textRecord{
		Key: key, Value: price, NullValue: price == "none", Time: time.UnixMilli(millis),
	})
}

func (a pricingApp) expectPrice(key string, millis int64, want string) {
	a.t.Helper()
	a.pipe(key, "order", millis, fmt.Sprintf("%s=%s@%d", key, want, millis))
}

func (a pricingApp) expectLate(want int64) {
	a.t.Helper()
	if got := a.Counters().Late; got != want {
		a.t.Fatalf("%d records were late, want %d", got, want)
	}
}

// priceLog is the model of one key: its accepted updates by timestamp.
type priceLog map[int64]string

func (l priceLog) at(millis int64) (price string, since int64) {
	price, since = "none", -1
	for start, value := range l {
		if since < start && start <= millis {
			price, since = value, start
		}
	}
	return price, since
}

func TestVersionedTableMatchesAModel(t *testing.T) {
	const retention = 12
	for seed := range uint64(20) {
		random := rand.New(rand.NewPCG(seed, 0))
		a := newPricingApp(t, pricing(versionedFor(retention)))
		logs := map[string]priceLog{"": {}, "a": {}, "ab": {}}
		var horizon, late int64
		for i := range int64(400) {
			key := []string{"", "a", "ab"}[random.IntN(3)]
			millis := max(i/3-random.Int64N(20), 0)
			switch action := random.IntN(20); {
			case action == 0:
				a.Restart()
			case action == 1:
				a.Commit()
			case action == 2: // the rollback must also restore the horizon
				a.set(key, "bad", horizon+random.Int64N(50))
			case action < 12:
				price := []string{"none", "", fmt.Sprint(i), fmt.Sprint(i)}[random.IntN(4)]
				a.set(key, price, millis)
				if millis < horizon {
					late++
					break
				}
				logs[key][millis] = price
				horizon = max(horizon, millis-retention)
			default:
				want, since := logs[key].at(millis)
				_, latest := logs[key].at(1000)
				if millis < horizon && (since != latest || want == "none") {
					want = "none"
					late++
				}
				a.expectPrice(key, millis, want)
			}
			a.expectLate(late)
		}
		rows := map[string]string{"": "none", "a": "none", "ab": "none"}
		for _, r := range streamstest.ReadStore[string, string](a.Driver, "prices") {
			rows[r.Key] = r.Value
		}
		for key, log := range logs {
			if want, _ := log.at(1000); rows[key] != want {
				t.Fatalf("seed %d: the row of %q is %q, want %q", seed, key, rows[key], want)
			}
		}
	}
}

func TestHistoryIsBounded(t *testing.T) {
	a := newPricingApp(t, pricing(versionedFor(100)))
	a.set("constant", "1", 0)
	changelog := streamstest.Output(a.Driver, "app-prices-history-changelog",
		streams.String, streams.String)
	live := map[string]bool{}
	for i := range int64(5000) {
		a.set("changing", fmt.Sprint(i), i)
		a.set(fmt.Sprint("deleted", i), "none", i)
		if i%50 != 49 {
			continue
		}
		a.Commit()
		for _, r := range changelog.Read() {
			live[r.Key] = true
			if r.NullValue {
				delete(live, r.Key)
			}
		}
		if len(live) > 500 {
			t.Fatalf("the compacted changelog has %d records at time %d", len(live), i)
		}
	}
	a.Restart()
	a.expectPrice("constant", 5, "1")
	a.expectPrice("changing", 4899, "4899")
	a.expectPrice("changing", 4898, "none")
}

func TestOnlyTimelyUpdatesAdvanceTheHistory(t *testing.T) {
	topology := pricing(versionedFor(10))
	topology.LimitTimeAhead(time.Hour)
	a := newPricingApp(t, topology)
	a.expectPrice("a", 5000, "none")
	a.set("b", "future", yearMillis)
	a.set("a", "1", 100)
	a.set("a", "2", 105)
	a.Restart()
	a.expectPrice("a", 104, "1")
	a.expectLate(0)
}

func TestProcessorReadsTheLatestVersion(t *testing.T) {
	topology := streams.NewTopology("app")
	prices := pricesOf(topology, versionedFor(100))
	streams.Process(input(topology, "in"), "p", streams.Processor[string, string, string, string]{
		Stores: []streams.AnyStore{prices},
		OnRecord: func(c *streams.Context[string, string, string], r textRecord) error {
			price, _ := prices.Get(c, r.Key)
			c.Emit(r.Key, price)
			return nil
		},
	}).To("out", streams.String, streams.String)
	a := newPricingApp(t, topology)
	a.set("a", "2", 20)
	a.set("a", "1", 10)
	a.expectPrice("a", 15, "2")
}

func TestTableGainsAndLosesVersions(t *testing.T) {
	a := newPricingApp(t, pricing())
	a.set("a", "1", 100)
	a.set("b", "5", 100)

	a.Upgrade(pricing(versionedFor(100)))
	a.set("a", "2", 120)
	a.expectPrice("a", 110, "1")
	a.expectPrice("a", 99, "none")
	a.set("a", "0", 90)
	a.set("b", "4", 90)
	a.expectPrice("a", 99, "0")
	a.expectPrice("a", 100, "1")
	a.expectPrice("b", 100, "5")

	err := a.TryUpgrade(pricing())
	if !errors.Is(err, streams.ErrIncompatible) {
		t.Fatalf("got %v, want a conflict", err)
	}
	expectMatch(t, err, `add DiscardStore\("prices-history"`)
	plain := pricing()
	plain.DiscardStore("prices-history", "unversioned")
	a.Upgrade(plain)
	a.expectPrice("a", 99, "2")
	a.set("a", "3", 95)

	a.Upgrade(pricing(versionedFor(100)))
	a.expectPrice("a", 94, "none")
	a.expectPrice("a", 110, "3")
}

func TestRaisedHistoryRetentionRevivesNothing(t *testing.T) {
	a := newPricingApp(t, pricing(versionedFor(10)))
	a.set("a", "1", 50)
	a.set("a", "none", 60)
	a.set("b", "2", 100)
	a.Upgrade(pricing(versionedFor(1000)))
	a.set("a", "3", 55) // its deletion has been forgotten
	a.expectPrice("a", 100, "none")
	a.expectLate(1)
	a.set("b", "4", 500)
	a.expectPrice("b", 100, "2")
}

func TestUnsupportedVersioningIsRejected(t *testing.T) {
	text, option := streams.String, versionedFor(10)
	joined := func(t *streams.Topology) textTable {
		return streams.LeftJoinTables(pricesOf(t, option), input(t, "b").ToTable("b"), priceOrNone)
	}
	for _, test := range []struct {
		build version
		want  string
	}{
		{func(t *streams.Topology) { pricesOf(t, versionedFor(-1)) }, "history retention is -1ms"},
		{func(t *streams.Topology) { pricesOf(t, streams.Versioned(600)) }, "600ns; pass whole"},
		{func(t *streams.Topology) { pricesOf(t, option, streams.TTL(time.Hour)) }, "have a TTL"},
		{counted("in", "n", option), `store "n": this step does not support Versioned`},
		{func(t *streams.Topology) { streams.NewStore(t, "s", text, text, option) }, "not support"},
		{func(t *streams.Topology) { pricesOf(t, option).Coalesce() }, "would drop versions"},
		{func(t *streams.Topology) { pricesOf(t, option).Materialize("m") }, "lose the versions"},
		{func(t *streams.Topology) { pricesOf(t).Materialize("m", option) }, "its table is not"},
		{func(t *streams.Topology) {
			view := streams.MapTableValues(joined(t), strings.ToLower)
			streams.LeftJoinTable(input(t, "in"), view, "j", priceOrNone)
		}, "a join of tables has no versions"},
	} {
		topology := streams.NewTopology("app")
		test.build(topology)
		expectMatch(t, topology.Err(), test.want)
	}

	remedied := streams.NewTopology("app")
	latest := joined(remedied).Coalesce().Materialize("m")
	streams.LeftJoinTable(input(remedied, "in"), latest, "j", priceOrNone)
	if err := remedied.Err(); err != nil {
		t.Error(err)
	}
}

// Each run starts an instance without local state, so the later ones restore both stores.
func TestVersionedTableOnABroker(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	cluster := nodetest.Start(t, nodetest.Topic("prices", 2), nodetest.Topic("in", 2),
		nodetest.Setting("group.initial.rebalance.delay.ms", "0"))
	client, err := kgo.NewClient(kgo.SeedBrokers(cluster.Addrs()...))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	send := func(topic, value string, second int64) {
		r := &kgo.Record{
			Topic: topic, Key: []byte("a"), Value: []byte(value), Timestamp: time.Unix(second, 0),
		}
		if err := client.ProduceSync(t.Context(), r).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	send("prices", "1", 10)
	send("in", "order", 11)
	runUntilPrices(t, cluster.Addrs(), "latest 1, billed 1")

	send("prices", "3", 30)
	send("prices", "2", 20)
	send("in", "order", 35)
	send("in", "order", 15)
	runUntilPrices(t, cluster.Addrs(), "latest 3, billed 131", streams.Versioned(time.Hour))

	send("in", "order", 25)
	runUntilPrices(t, cluster.Addrs(), "latest 3, billed 1312", streams.Versioned(time.Hour))
}

// runUntilPrices runs an instance until the price of key a and those of its orders are as wanted.
func runUntilPrices(t *testing.T, bootstrap []string, want string, options ...streams.StoreOption) {
	topology := streams.NewTopology("app")
	streams.LeftJoinTable(input(topology, "in"), pricesOf(topology, options...), "join", priceOrNone).
		GroupByKey().Reduce("bills", func(a, b string) string { return a + b })
	app, err := streams.NewApp(topology, streams.Config{
		Bootstrap: bootstrap, StateDir: t.TempDir(), Logger: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		t.Fatal(err)
	}
	prices, pricesErr := streams.QueryStore[string, string](app, "prices")
	bills, billsErr := streams.QueryStore[string, string](app, "bills")
	if err := errors.Join(pricesErr, billsErr); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), suite.WaitTimeout)
	done := make(chan error)
	go func() { done <- app.Run(ctx) }()
	got := ""
	wait.Until(ctx, 5*time.Millisecond, func() bool {
		price, _, priceErr := prices.Get("a")
		billed, _, billedErr := bills.Get("a")
		err = errors.Join(priceErr, billedErr)
		got = fmt.Sprintf("latest %s, billed %s", price, billed)
		return got == want
	})
	cancel()
	if err := errors.Join(err, <-done); err != nil || got != want {
		t.Fatalf("got %s, %v; want %s", got, err, want)
	}
}
