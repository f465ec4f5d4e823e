package workload

import (
	_ "embed"
	"strconv"
	"strings"
	"time"

	"odradek/streams"
)

// An application reads InputTopic. Its output topic is named after its ID, followed by
// OutputSuffix.
const (
	ApplicationID = "go"
	InputTopic    = "input"
	OutputSuffix  = "-output"
	outputTopic   = ApplicationID + OutputSuffix
)

// The kinds of store.
const (
	NoStore     = "none"
	MemoryStore = "memory"
	DiskStore   = "disk"
)

// Growth names the query whose state grows with every record. Java does not run it.
const Growth = "growth"

const (
	window = 10 * time.Second
	hop    = 2 * time.Second
	grace  = 10 * time.Second
)

// JavaSource has the same topologies for Kafka Streams.
//
//go:embed Queries.java
var JavaSource []byte

// Query is a topology and its input.
type Query struct {
	Name        string
	build       func(*streams.Topology)
	source      source
	Repartition string // the name of its repartition step, if any
	Table       bool   // the output is the changelog of a table
	OnlyStore   string // empty if it runs with each kind of store
}

// Queries lists all queries.
var Queries = []Query{
	{"wordcount", wordCount, (*generator).line, "words", true, ""},
	{"q1", currencyConversion, (*generator).bid, "", false, NoStore},
	{"q3", localItems, (*generator).entity, "", false, ""},
	{"q5", hotItems, (*generator).bid, "windows", true, ""},
	{"q8", newUsers, (*generator).entity, "", false, ""},
	{"q11", userSessions, (*generator).bid, "bidders", true, ""},
	{Growth, countKeys, (*generator).uniqueKey, "", false, DiskStore},
}

func wordCount(t *streams.Topology) {
	lines := streams.From(t, InputTopic, streams.String, streams.String)
	words := streams.FlatMapValues(lines, strings.Fields)
	streams.Map(words, func(_, word string) (string, string) { return word, "" }).
		WithCodecs(streams.String, streams.String).Repartition("words", 1).
		GroupByKey().Count("counts").Coalesce().
		ToStream().To(outputTopic, streams.String, streams.Int64)
}

func currencyConversion(t *streams.Topology) {
	bids := streams.From(t, InputTopic, streams.Int64, bidCodec{})
	streams.MapValues(bids, func(b bid) bid {
		b.price = b.price * 908 / 1000
		return b
	}).To(outputTopic, streams.Int64, bidCodec{})
}

func localItems(t *streams.Topology) {
	entities := streams.From(t, InputTopic, streams.Int64, entityCodec{})
	locals := entities.Filter(func(_ int64, e entity) bool {
		return e.isPerson() && (e.state == "OR" || e.state == "ID" || e.state == "CA")
	})
	sellers := streams.MapValues(locals, func(e entity) string {
		return e.name + "," + e.city + "," + e.state
	}).WithCodecs(streams.Int64, streams.String).ToTable("sellers")
	auctions := entities.Filter(func(_ int64, e entity) bool { return e.category == 10 })
	streams.JoinTable(auctions, sellers, "items", func(auction entity, seller string) string {
		return withID(seller, auction.id)
	}).To(outputTopic, streams.Int64, streams.String)
}

func hotItems(t *streams.Topology) {
	bids := streams.From(t, InputTopic, streams.Int64, bidCodec{}).GroupByKey()
	counts := streams.WindowedBy(bids, streams.HoppingWindows(window, hop).Grace(grace)).
		Count("bids").Coalesce().ToStream()
	byWindow := streams.Map(counts, func(w streams.Windowed[int64], bids int64) (int64, hotItem) {
		return w.Start.UnixMilli(), hotItem{w.Key, bids}
	}).WithCodecs(streams.Int64, hotItemCodec{}).Repartition("windows", 1).GroupByKey()
	byWindow.Reduce("hottest", func(x, y hotItem) hotItem {
		if y.bids > x.bids || y.bids == x.bids && y.auction < x.auction {
			return y
		}
		return x
	}).Coalesce().ToStream().To(outputTopic, streams.Int64, hotItemCodec{})
}

func newUsers(t *streams.Topology) {
	persons, auctions := streams.From(t, InputTopic, streams.Int64, entityCodec{}).
		Branch(func(_ int64, e entity) bool { return e.isPerson() })
	names := streams.MapValues(persons, func(e entity) string { return e.name }).
		WithCodecs(streams.Int64, streams.String)
	ids := streams.MapValues(auctions, func(e entity) int64 { return e.id }).
		WithCodecs(streams.Int64, streams.Int64)
	within := streams.JoinWindows{Before: window, After: window, Grace: grace}
	streams.Join(names, ids, "users", within, withID).To(outputTopic, streams.Int64, streams.String)
}

func userSessions(t *streams.Topology) {
	bids := streams.From(t, InputTopic, streams.Int64, bidCodec{})
	bidders := streams.Map(bids, func(_ int64, b bid) (int64, string) { return b.bidder, "" }).
		WithCodecs(streams.Int64, streams.String).Repartition("bidders", 1).GroupByKey()
	streams.WindowedBy(bidders, streams.SessionWindows(window).Grace(grace)).
		Count("sessions").Coalesce().
		ToStream().To(outputTopic, streams.SessionWindowed(streams.Int64), streams.Int64)
}

func countKeys(t *streams.Topology) {
	streams.From(t, InputTopic, streams.String, streams.String).GroupByKey().Count("counts").
		ToStream().To(outputTopic, streams.String, streams.Int64)
}

func withID(text string, id int64) string { return text + "," + strconv.FormatInt(id, 10) }
