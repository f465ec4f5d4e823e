package main

import (
	"bytes"
	"context"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/internal/cli"
	"odradek/dev/testkit/suite"
)

// leaveOpen writes a record to partition 0 of a topic in a transaction, and does not end it.
func (b *testBroker) leaveOpen(t *testing.T, topic, id string) {
	t.Helper()
	client, err := kgo.NewClient(kgo.SeedBrokers(b.address), kgo.TransactionalID(id),
		kgo.DefaultProduceTopic(topic), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	if err := client.BeginTransaction(); err != nil {
		t.Fatal(err)
	}
	if err := client.ProduceSync(t.Context(), kgo.StringRecord("open")).FirstErr(); err != nil {
		t.Fatal(err)
	}
}

// mustRunLater is like mustRun, with the command's clock one hour ahead.
func (b *testBroker) mustRunLater(t *testing.T, args ...string) string {
	t.Helper()
	var out, output bytes.Buffer
	c := &cli.Console{In: strings.NewReader(""), Out: &out, Err: &output,
		Getenv: func(string) string { return "" },
		Now:    func() time.Time { return time.Now().Add(time.Hour) }}
	if status := run(t.Context(), append(args, "--bootstrap", b.address), c); status != cli.ExitOK {
		t.Fatalf("%s: status %d: %s", strings.Join(args, " "), status, output.String())
	}
	return out.String()
}

// mustFail runs a command that must fail with the given message.
func (b *testBroker) mustFail(t *testing.T, want string, args ...string) {
	t.Helper()
	out, output, status := runCommandAt(b.address, false, "", args...)
	if status != cli.ExitFailed || !strings.Contains(output, want) {
		t.Errorf("%s: status %d: %s%s, want %q", strings.Join(args, " "), status, out, output, want)
	}
}

// An open transaction that its coordinator still tracks is not reported as hanging, and can be
// aborted with --id.
func TestOpenTransactionIsAbortedByItsID(t *testing.T) {
	b := startTestBroker(t, withoutStore)
	defer b.stop(t)
	b.mustRun(t, "", "topics", "create", "orders")
	b.leaveOpen(t, "orders", "one")
	for _, options := range [][]string{{"--state", "ongoing"}, {"--longer-than", "59m"}} {
		got := b.mustRunLater(t, append([]string{"transactions", "list"}, options...)...)
		if got != "one\t0\tOngoing\t1\n" {
			t.Errorf("with %v the list is %q", options, got)
		}
	}
	if got := b.mustRunLater(t, "transactions", "list", "--longer-than", "2h"); got != "" {
		t.Errorf("--longer-than 2h lists %q", got)
	}
	if got := b.mustRunLater(t, "transactions", "hanging"); got != "" {
		t.Errorf("reported as hanging: %q", got)
	}
	b.mustFail(t, "it belongs to one, is in state Ongoing", "transactions", "abort", "orders",
		"--partition", "0", "--start-offset", "0")
	b.mustRun(t, "", "transactions", "abort", "--id", "one")
	b.mustRun(t, "after\n", "produce", "orders")
	if got := b.mustRun(t, "", "consume", "orders", "--committed"); got != "after\n" {
		t.Errorf("committed records: %q", got)
	}
	b.mustFail(t, "its state is Empty", "transactions", "abort", "--id", "one")
	b.leaveOpen(t, "orders", "two")
	b.mustRun(t, "", "transactions", "abort", "orders", "--partition", "0", "--start-offset", "3",
		"--force")
	b.mustFail(t, "no open transaction begins", "transactions", "abort", "orders", "--partition", "0",
		"--start-offset", "3")
}

// A transaction hangs after the coordinator loses its state. The output of `hanging` supplies the
// arguments for `abort`.
func TestHangingTransactionIsFoundAndAborted(t *testing.T) {
	suite.LongOnly(t)
	b := startTestBroker(t)
	defer b.stop(t)
	b.mustRun(t, "", "topics", "create", "orders")
	b.mustRun(t, "before\n", "produce", "orders")
	b.leaveOpen(t, "orders", "one")
	b.mustRun(t, "after\n", "produce", "orders")
	b.mustRun(t, "", "topics", "delete", "__transaction_state", "--force")
	if got := b.mustRun(t, "", "consume", "orders", "--committed"); got != "before\n" {
		t.Errorf("committed records with a hanging transaction: %q", got)
	}
	if got := b.mustRunLater(t, "transactions", "hanging", "--older-than", "2h"); got != "" {
		t.Errorf("--older-than 2h lists %q", got)
	}
	row := strings.Split(b.mustRunLater(t, "transactions", "hanging", "--topic", "orders:0"), "\t")
	if len(row) != 7 || row[0] != "orders" || row[1] != "0" || row[2] != "1" {
		t.Fatalf("hanging lists %q", row)
	}
	b.mustRun(t, "", "transactions", "abort", row[0], "--partition", row[1], "--start-offset", row[2])
	if got := b.mustRunLater(t, "transactions", "hanging"); got != "" {
		t.Errorf("still hanging after the abort: %q", got)
	}
	if got := b.mustRun(t, "", "consume", "orders", "--committed"); got != "before\nafter\n" {
		t.Errorf("committed records: %q", got)
	}
}

// Ctrl-C aborts the transaction, though the input is still open.
func TestInterruptedProduceAborts(t *testing.T) {
	suite.LongOnly(t)
	b := startTestBroker(t)
	defer b.stop(t)
	b.mustRun(t, "", "topics", "create", "orders")
	in, lines := io.Pipe()
	defer lines.Close()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	output := newWatchedBuffer()
	c := &cli.Console{In: in, Out: io.Discard, Err: output,
		Getenv: func(string) string { return "" },
		Now:    time.Now}
	status := make(chan int, 1)
	go func() { // exits on cancel
		status <- run(ctx, []string{"produce", "orders", "--transactional", "one", "--bootstrap",
			b.address}, c)
	}()
	if _, err := io.WriteString(lines, "a\nb\n"); err != nil {
		t.Fatal(err)
	}
	for b.mustRun(t, "", "transactions", "list", "--state", "ongoing") == "" {
		select {
		case got := <-status:
			t.Fatalf("produce exited with status %d: %s", got, output.String())
		default:
		}
	}
	cancel()
	if got := <-status; got != cli.ExitInterrupted ||
		!strings.Contains(output.String(), "the transaction is aborted") {
		t.Errorf("status %d: %s", got, output.String())
	}
	b.mustRun(t, "after\n", "produce", "orders")
	if got := b.mustRun(t, "", "consume", "orders", "--committed"); got != "after\n" {
		t.Errorf("committed records: %q", got)
	}
	if got := b.mustRun(t, "", "transactions", "list", "--state", "complete-abort"); got == "" {
		t.Error("no transaction was aborted")
	}
}
