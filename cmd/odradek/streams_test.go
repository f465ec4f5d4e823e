package main

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"time"

	"odradek/cmd/odradek/internal/clitest"
	"odradek/core/metadata/config"
	"odradek/dev/testkit/suite"
	"odradek/netio/wait"
	"odradek/streams"
)

// streamsFixture runs the application "shop", which counts orders by key. It passes them through
// the topic "checked", which it both writes and reads. It also regroups a table between two of the
// user's topics that are named like its changelogs.
type streamsFixture struct {
	*testing.T
	broker *testBroker
}

// run runs a command and returns its output, with spaces for tabs.
func (f streamsFixture) run(stdin, line string) string {
	output := showRun(runCommandAt(f.broker.address, false, stdin, strings.Fields(line)...))
	return strings.ReplaceAll(output, "\t", " ")
}

func (f streamsFixture) expect(line string, texts ...string) {
	f.Helper()
	output := f.run("", line)
	for _, text := range texts {
		if !strings.Contains(output, text) {
			f.Fatalf("odradek %s lacks %q:\n%s", line, text, output)
		}
	}
}

// process runs the application until its output is want, and then calls during.
func (f streamsFixture) process(want string, during func()) error {
	f.Helper()
	t := streams.NewTopology("shop")
	streams.From(t, "orders", streams.String, streams.String).
		To("checked", streams.String, streams.String)
	stock := streams.FromTable(t, "shop-stock-changelog", "items", streams.String, streams.String)
	streams.GroupTableBy(stock, "shelf", func(item, shelf string) (string, string) {
		return shelf, item
	}, streams.String, streams.String).
		Count("shelves").ToStream().To("shop-audit-changelog", streams.String, streams.Decimal)
	all := func(_, _ string) string { return "all" }
	checked := streams.From(t, "checked", streams.String, streams.String)
	streams.GroupBy(checked, "all", all, streams.String, streams.String).
		Count("total").ToStream().To("totals", streams.String, streams.Decimal)
	ctx, stop := context.WithTimeout(f.Context(), time.Minute)
	result := make(chan error, 1)
	go func() { // exits on stop
		defer stop()
		result <- streams.Run(ctx, t, streams.Config{Bootstrap: []string{f.broker.address},
			StateDir: f.TempDir(), Logger: slog.New(slog.DiscardHandler)})
	}()
	var got string
	if wait.Until(ctx, 50*time.Millisecond, func() bool {
		got = strings.Join(strings.Fields(f.run("", "consume totals --committed")), " ")
		return got == want
	}) && during != nil {
		during()
	}
	stop()
	err := <-result
	if err == nil && got != want {
		f.Fatalf("the output is %q, want %q", got, want)
	}
	return err
}

func TestStreamsCommands(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	f := streamsFixture{t, startTestBroker(t, "--group.initial.rebalance.delay.ms", "0")}
	process := func(want string, during func()) {
		t.Helper()
		if err := f.process(want, during); err != nil {
			t.Fatal(err)
		}
	}
	f.run("", "topics create orders")
	f.run("", "topics create shop-eu-total-changelog")
	f.run("", "topics create shop-stock-changelog")
	f.run("", "groups reset-offsets shop-eu --topic orders --to earliest --execute")
	f.run("a\nb\n", "produce orders")
	process("1 2", func() { f.expect("streams reset shop --execute", "is running", "exit status 1") })
	f.expect("streams list", "shop\n")
	f.expect("streams describe shpo", "did you mean shop?")
	f.expect("streams reset shop-eu --execute", "another client has committed", "exit status 1")
	f.expect("streams reset shop --store= --execute", "--store is empty")
	f.expect("streams reset shop --store totl --execute", `store "total"`, "exit status 1")
	f.expect("streams reset shop --store items", "add --store shelves", "exit status 1")
	f.expect("streams describe shop", "store total shop-total-changelog 1", "value codec Int64")

	f.expect("topics delete orders", "deleted")
	f.run("", "topics create orders")
	f.run("c\n", "produce orders")
	f.expect("streams describe shop --json", `"problem":"the topic was deleted and created again"`)
	if err := f.process("1 2 3", nil); !errors.Is(err, streams.ErrIncompatible) {
		t.Fatalf("Run returned %v for a recreated input", err)
	}
	f.expect("streams reset shop --input orders --execute", "reset application shop")
	process("1 2 3", nil)

	f.expect("streams reset shop --store total --execute", "delete topic shop-total-changelog")
	f.run("d\n", "produce orders")
	process("1 2 3 1", nil)

	f.expect("streams reset shop", "dry run", "keep topic shop-eu-total-changelog",
		"skip to end checked")
	clitest.ExpectText(t, f.broker.confirmAfter(t, "streams reset shop --execute",
		"odradek groups reset-offsets shop -t orders --to 0 --yes"), "the preview is out of date")
	f.expect("topics list", "shop-total-changelog")
	f.expect("streams reset shop --execute", "reset application shop")
	f.expect("streams describe shop", "input", "output", "checked")
	f.expect("streams reset shop --execute", "skip to end checked", "reset application shop")
	f.expect("topics list", "shop-eu-total-changelog", "shop-stock-changelog", "shop-audit-changelog")
	process("1 2 3 1 1 2", nil)
	f.expect("consume checked --committed", "a\nb\nc\nd\nc\nd\n")
}

func TestStreamsResetWithoutPermissionKeepsTheState(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	f := streamsFixture{t, startTestBroker(t, "--group.initial.rebalance.delay.ms", "0",
		"--"+config.AuthorizerClass, config.StandardAuthorizer,
		"--allow.everyone.if.no.acl.found", "true")}
	f.broker.mustRunAll(t, "topics create orders", "topics create shop-stock-changelog",
		"produce orders", "acls allow ANONYMOUS read --group shop")
	if err := f.process("1", nil); err != nil {
		t.Fatal(err)
	}
	f.expect("streams reset shop --yes", "GROUP_AUTHORIZATION_FAILED", "exit status 1")
	f.expect("topics list", "shop-total-changelog")
}

func TestStreamsResetKeepsTopicsThatOnlyHaveInternalNames(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	f := streamsFixture{t, startTestBroker(t, "--group.initial.rebalance.delay.ms", "0")}
	f.broker.mustRunAll(t, "topics create orders", "topics create shop-stock-changelog",
		"topics create shop-notes-changelog", "produce orders")
	f.expect("streams reset shop --yes", "exit status 1")
	if err := f.process("1", nil); err != nil {
		t.Fatal(err)
	}
	f.expect("streams reset shop", "keep topic shop-notes-changelog")
	f.broker.mustRunAll(t, "topics delete shop-streams-manifest --force --yes")
	f.expect("streams reset shop --yes", "delete topic shop-total-changelog",
		"delete topic shop-all-repartition", "delete topic shop-items-changelog")
	f.expect("topics list", "shop-notes-changelog", "shop-stock-changelog", "shop-audit-changelog")
}
