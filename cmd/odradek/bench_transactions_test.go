package main

import (
	"encoding/json"
	"strings"
	"testing"

	"odradek/cmd/internal/cli"
	"odradek/dev/testkit/suite"
)

// Every transaction that the benchmark counts is committed with all its records.
func TestBenchTransactions(t *testing.T) {
	suite.LongOnly(t)
	t.Run("franz-go", func(t *testing.T) { testBenchTransactions(t, "--light=false") })
	t.Run("light", func(t *testing.T) { testBenchTransactions(t, "--light") })
}

func testBenchTransactions(t *testing.T, client string) {
	b := startTestBroker(t)
	defer b.stop(t)
	var out string
	var row struct{ Transactions, CommitP50Us, P50Us int64 }
	// A busy machine can need longer for a few transactions.
	for _, duration := range []string{"200ms", "2s", "20s"} {
		var errs string
		var status int
		out, errs, status = runCommandAt(b.address, false, "", "bench", "transactions", client,
			"--producers", "3", "--records", "7", "--time", duration, "--json")
		if strings.Contains(errs, "no transaction was committed") {
			continue
		} else if status != cli.ExitOK || json.Unmarshal([]byte(out), &row) != nil {
			t.Fatalf("status %d, %s%s", status, out, errs)
		} else if row.Transactions >= 3 {
			break
		}
	}
	if row.Transactions < 3 || row.CommitP50Us <= 0 || row.P50Us < row.CommitP50Us {
		t.Errorf("%s", out)
	}
	read, errs, _ := runCommandAt(b.address, false, "", "consume", "odradek-bench-transactions",
		"--committed", "--until-end", "--format", "x\n")
	if n := strings.Count(read, "x"); n%7 != 0 || int64(n) < 7*row.Transactions {
		t.Errorf("read %d records for %d transactions: %s", n, row.Transactions, errs)
	}
}

// --rate limits the number of transactions regardless of the machine's speed.
func TestBenchTransactionsAtARate(t *testing.T) {
	suite.LongOnly(t)
	b := startTestBroker(t)
	defer b.stop(t)
	runCommandAt(b.address, false, "", "bench", "transactions",
		"--producers", "3", "--records", "1", "--time", "500ms", "--rate", "20")
	read, errs, _ := runCommandAt(b.address, false, "", "consume", "odradek-bench-transactions",
		"--committed", "--until-end", "--format", "x\n")
	// The measured 500 ms contain 10 transactions at this rate. The bound is higher because the
	// warm-up also commits transactions.
	if n := strings.Count(read, "x"); n == 0 || n > 31 {
		t.Errorf("%d transactions at 20 a second: %s", n, errs)
	}
}
