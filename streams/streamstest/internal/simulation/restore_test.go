package simulation_test

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"odradek/client/gateway"
	"odradek/core/kafka"
	"odradek/dev/testkit/suite"
	"odradek/streams"
)

// The topics of the ledger.
const (
	entries        = "entries"
	rates          = "rates"
	lists          = "lists"
	sizes          = "sizes"
	regrouped      = "ledger-accounts-repartition"
	listsLog       = "ledger-lists-changelog"
	sizesLog       = "ledger-sizes-changelog"
	ledgerManifest = "ledger-streams-manifest"
	groupOffsets   = kafka.ConsumerOffsetsTopic
)

const accounts = 6

// ledger lists the entries of each account, so its state shows each one that is lost or repeated.
// With sized, the same task also counts them in a second store.
func ledger(d disaster, sized bool) *streams.Topology {
	t := streams.NewTopology("ledger")
	input := streams.From(t, entries, streams.String, streams.String)
	if d.global {
		table := streams.FromGlobalTable(t, rates, "rates", streams.String, streams.String)
		input = streams.LeftJoinGlobal(input, table,
			func(_, entry string) string { return accountOf(entry) },
			func(entry string, _ *string) string { return entry })
	}
	to := streams.Destination[string, string]{Topic: lists}
	if d.routed {
		to.Topic = ""
		to.TopicFor = func(streams.Record[string, string]) string { return lists }
	}
	var values streams.Codec[string] = streams.String
	if d.gate != nil {
		values = d.gate
	}
	grouped := streams.GroupBy(input, "accounts",
		func(_, entry string) string { return accountOf(entry) }, streams.String, values)
	grouped.Reduce("lists", func(a, b string) string { return a + " " + b }).
		ToStream().ToWith(to, streams.String, streams.String)
	if sized {
		grouped.Count("sizes").ToStream().To(sizes, streams.String, streams.Decimal)
	}
	return t
}

func accountOf(entry string) string { return entry[:1] }

// disaster describes what the bucket has when the cluster is lost.
type disaster struct {
	name string
	// stale lists the topics whose uploads end before further input is processed.
	stale []string
	// scattered lists the topics whose partitions then end at random times, under load.
	scattered   []string
	notBackedUp []string
	legacy      bool // the last commits have no facts, like those of version 0.4
	global      bool // the ledger joins a global table
	routed      bool // it chooses an output per record
	atLeastOnce bool
	gate        *gate // if set, a task has processed records after its committed offset
	// stop is part of the error with which the application must stop. If it is empty, the application
	// must continue, unless mayStop is set.
	stop    string
	mayStop bool
	// repairable limits mayStop to compacted changelogs and concurrent transactions.
	repairable bool
	accept     bool // the remedy is the acceptance, and not a reset
}

func disasters() []disaster {
	state := []string{regrouped, listsLog, sizesLog, groupOffsets}
	data := []string{entries, lists, sizes}
	return []disaster{
		{name: "quiet"},
		{name: "state-ahead", stale: []string{groupOffsets, lists, sizes}, mayStop: true,
			repairable: true},
		{name: "under-load", stale: data, scattered: state, mayStop: true, accept: true},
		{name: "scattered", scattered: slices.Concat(data, state), mayStop: true},
		{name: "input-behind", stale: []string{entries}, stop: "include lost records", accept: true},
		{name: "output-behind", stale: []string{lists}, stop: "results are lost"},
		{name: "offsets-behind", stale: []string{groupOffsets}, stop: "may be repeated", accept: true},
		{name: "changelog-behind", stale: []string{listsLog}, stop: "store", accept: true},
		{name: "repartition-behind", stale: []string{regrouped}},
		{name: "no-manifest", notBackedUp: []string{ledgerManifest}},
		{name: "no-state", notBackedUp: []string{ledgerManifest, listsLog, regrouped}, stop: listsLog},
		{name: "no-output", notBackedUp: []string{lists}, stop: "results are lost", accept: true},
		{name: "legacy", legacy: true, stop: "version 0.4", accept: true},
		{name: "global-routed", global: true, routed: true},
		{name: "global-behind", global: true, stale: []string{rates}, stop: "global table", accept: true},
		{name: "routed-behind", routed: true, stale: []string{lists}, stop: "results are lost"},
		{name: "at-least-once", atLeastOnce: true, scattered: slices.Concat(data, state), mayStop: true},
		{name: "at-least-once-quiet", atLeastOnce: true},
	}
}

// TestRestoreCampaign assigns the seeds to the disasters round-robin. Unless ODRADEK_SEED selects a
// seed or a range, the long suite runs each disaster twice.
func TestRestoreCampaign(t *testing.T) {
	all := disasters()
	first, last := 1, suite.Size(1, 2*len(all))
	if n, _ := fmt.Sscanf(os.Getenv("ODRADEK_SEED"), "%d-%d", &first, &last); n == 1 {
		last = first
	}
	continued := map[string]bool{}
	for seed := first; seed <= last; seed++ {
		d := all[seed%len(all)]
		t.Run(fmt.Sprint(d.name, "-", seed), func(t *testing.T) {
			r := runRestore(t, d, uint64(seed))
			continued[d.name] = continued[d.name] || r.stopped == nil
		})
	}
	if last-first+1 >= coverageSeedsMin && !continued["state-ahead"] {
		t.Error("no run rolled its state back and continued")
	}
}

// check compares the output with the input that the restored cluster has.
func (r *restoreRun) check() {
	want := map[string][]string{}
	for _, record := range r.read(entries) {
		entry := string(record.Value)
		want[accountOf(entry)] = append(want[accountOf(entry)], entry)
	}
	got, gotSizes := r.updates(lists), r.updates(sizes)
	for _, account := range slices.Sorted(maps.Keys(want)) {
		updates := got[account]
		if len(updates) == 0 {
			r.Fatalf("account %s has no output", account)
		}
		if r.atLeastOnce {
			r.checkAtLeastOnce(updates, want[account])
			continue
		}
		if r.stopped == nil {
			r.checkExactlyOnce(updates, gotSizes[account])
		}
		if r.acceptedWrongState() {
			continue
		}
		list := strings.Fields(updates[len(updates)-1])
		if all := gotSizes[account]; r.sized && all[len(all)-1] != fmt.Sprint(len(list)) {
			r.Errorf("account %s has size %s, and the entries %v", account, all[len(all)-1], list)
		}
		if r.stopped != nil && r.accept {
			list = r.withoutLost(list, want[account])
		}
		slices.Sort(list)
		slices.Sort(want[account])
		if !slices.Equal(list, want[account]) {
			r.Errorf("account %s has the entries\n%v, want\n%v", account, list, want[account])
		}
	}
}

// checkExactlyOnce checks that each update of an account adds one entry to the previous one.
func (r *restoreRun) checkExactlyOnce(lists, sizes []string) {
	previous := ""
	for i, list := range lists {
		if !strings.HasPrefix(list, previous) || len(strings.Fields(list)) != i+1 {
			r.Fatalf("without a stop, the output %q follows %q", list, previous)
		}
		previous = list
	}
	for i, size := range sizes {
		if size != fmt.Sprint(i+1) {
			r.Fatalf("without a stop, the sizes are %v", sizes)
		}
	}
}

func (r *restoreRun) checkAtLeastOnce(lists, want []string) {
	got := strings.Fields(strings.Join(lists, " "))
	for _, entry := range want {
		if !slices.Contains(got, entry) {
			r.Errorf("the output lacks entry %s", entry)
		}
	}
}

// withoutLost removes each entry from a list as often as the restore has lost it.
func (r *restoreRun) withoutLost(list, restored []string) []string {
	for _, entry := range r.produced {
		if i := slices.Index(list, entry); i >= 0 && !slices.Contains(restored, entry) {
			list = slices.Delete(list, i, i+1)
		}
	}
	return list
}

// acceptedWrongState reports whether the accepted differences said that the state itself is wrong.
// That needs a compacted changelog or a trimmed repartition topic.
func (r *restoreRun) acceptedWrongState() bool {
	if r.stopped == nil || !r.accept {
		return false
	}
	text := r.stopped.Error()
	return r.compacted && (strings.Contains(text, "-changelog-") ||
		strings.Contains(text, "processed twice") || strings.Contains(text, "lost unprocessed"))
}

// updates returns the values of an output by key.
func (r *restoreRun) updates(topic string) map[string][]string {
	values := map[string][]string{}
	for _, record := range r.read(topic) {
		values[string(record.Key)] = append(values[string(record.Key)], string(record.Value))
	}
	return values
}

func (r *restoreRun) read(topic string) (records []gateway.Record) {
	for _, p := range r.bed.Topic(topic).All() {
		records = append(records, r.bed.Records(p)...)
	}
	return records
}
