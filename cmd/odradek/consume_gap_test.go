package main

import (
	"testing"

	"odradek/internal/testing/suite"
)

// The range ends with an aborted record, whose marker follows the last stable offset.
func TestConsumeDoesNotWaitForAnOpenTransaction(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b := startTestBroker(t)
	defer b.stop(t)
	b.mustRun(t, "", "topics", "create", "orders")
	b.mustRun(t, "before\n", "produce", "orders")
	b.leaveOpen(t, "orders", "aborted")
	b.leaveOpen(t, "orders", "open")
	b.mustRun(t, "", "transactions", "abort", "--id", "aborted")
	if got := b.mustRun(t, "", "consume", "orders", "--committed"); got != "before\n" {
		t.Errorf("committed records: %q", got)
	}
	if b.mustRun(t, "", "transactions", "list", "--state", "ongoing") == "" {
		t.Error("consume returned only after the open transaction had timed out")
	}
}
