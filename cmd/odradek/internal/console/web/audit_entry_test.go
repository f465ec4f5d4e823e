package web

import (
	"fmt"
	"strings"
	"testing"
)

func TestOmittedChangesAreCounted(t *testing.T) {
	var e AuditEntry
	for i := range 5000 {
		e.Change(fmt.Sprint("orders-", i), 1, 2)
	}
	got := e.change()
	count := fmt.Sprintf("; and %d more", 5000-strings.Count(got, "->"))
	if len(got) > auditFieldBytesMax || !strings.HasSuffix(got, count) {
		t.Error(got)
	}
}

func TestARejectionHasNoEffect(t *testing.T) {
	for e, want := range map[*AuditEntry]string{{status: 403}: "refused", {status: 503}: "failed",
		{}: "failed", {status: 403, Partial: true}: "partial",
		{done: true, Partial: true}: "partial"} {
		if got := e.outcome(); got != want {
			t.Errorf("%+v: got %s, want %s", e, got, want)
		}
	}
}
