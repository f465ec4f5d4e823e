package main

import (
	"context"
	"strings"
	"testing"
	"time"

	"odradek/cmd/internal/cli"
	"odradek/dev/testkit/suite"
)

func TestConsumeReportsBrokerOutage(t *testing.T) {
	suite.LongOnly(t)
	b := startTestBroker(t)
	if _, output, status := runCommandAt(b.address, false, "a\n", "produce", "orders"); status != 0 {
		t.Fatal(output)
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	output := newWatchedBuffer()
	c := &cli.Console{In: strings.NewReader(""), Out: output, Err: output, Now: time.Now,
		Getenv: func(string) string { return "" }}
	status := make(chan int, 1)
	go func() { // exits on cancel
		status <- run(ctx, []string{"consume", "orders", "--follow", "--bootstrap", b.address}, c)
	}()
	awaitText := func(text string) {
		for !strings.Contains(output.String(), text) {
			select {
			case <-output.changed:
			case s := <-status:
				t.Fatalf("consume exited with status %d: %s", s, output.String())
			}
		}
	}
	awaitText("a\n")
	b.stop(t)
	awaitText("cannot connect to the broker at " + b.address)
	cancel()
	if s := <-status; s != cli.ExitOK {
		t.Errorf("consume exited with status %d: %s", s, output.String())
	}
}

// consume exits with an error when its user is removed. The client library alone would retry
// authentication forever; the command's connection monitor stops it.
func TestConsumeExitsWhenUserIsRemoved(t *testing.T) {
	suite.LongOnly(t)
	b := startTestBroker(t, bothListeners)
	defer b.stop(t)
	for _, words := range [][]string{{"produce", "orders"},
		{"users", "add", "ann", "--password-stdin"}} {
		if _, output, status := runCommandAt(b.address, false, "pw\n",
			words...); status != cli.ExitOK {
			t.Fatal(output)
		}
	}
	output := newWatchedBuffer()
	c := &cli.Console{In: strings.NewReader(""), Out: output, Err: output, Now: time.Now,
		Getenv: func(name string) string { return map[string]string{"ODRADEK_PASSWORD": "pw"}[name] }}
	secured := b.awaitLog(t, `listens on SASL_PLAINTEXT://(\S+)`)
	status := make(chan int, 1)
	go func() { // exits when authentication fails, or with the test
		status <- run(t.Context(), []string{"consume", "orders", "--follow", "--user", "ann", "-b",
			secured}, c)
	}()
	for !strings.Contains(output.String(), "pw\n") {
		select {
		case <-output.changed:
		case s := <-status:
			t.Fatalf("consume exited with status %d: %s", s, output.String())
		}
	}
	b.mustRunLater(t, "users", "remove", "ann")
	if s := <-status; s == cli.ExitOK ||
		!strings.Contains(output.String(), "authenticate to "+secured) {
		t.Errorf("consume exited with status %d: %s", s, output.String())
	}
}

func TestServeReportsAddressInUse(t *testing.T) {
	suite.LongOnly(t)
	b := startTestBroker(t)
	defer b.stop(t)
	_, output, status := runCommand(false, "", "serve", "--log.dirs", t.TempDir(),
		"--shards", "1", "--listeners", "PLAINTEXT://"+b.address)
	want := "odradek: listener PLAINTEXT: listen on " + b.address + ": address in use\n" +
		"hint: another process, possibly a broker, is using the address; " +
		"choose a different one with --listeners\n"
	if status != cli.ExitFailed || !strings.HasSuffix(output, want) {
		t.Errorf("status %d, got %q, want %q", status, output, want)
	}
}

func TestInterruptedCampaignReportsProgress(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	output := newWatchedBuffer()
	c := &cli.Console{Out: output, Err: output, Now: time.Now,
		Getenv: func(string) string { return "" }}
	status := run(ctx, []string{"sim", "run", "--seeds", "1-1000000"}, c)
	text := output.String()
	if status != cli.ExitInterrupted || !strings.Contains(text, "interrupted after ") ||
		!strings.Contains(text, " of 1000000 seeds\n") {
		t.Errorf("status %d: %s", status, text)
	}
}
