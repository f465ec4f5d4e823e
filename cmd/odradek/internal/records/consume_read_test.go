package records

import (
	"io"
	"testing"

	"odradek/client/rawfetch"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/clitest"
)

func TestBatchErrorHasARemedy(t *testing.T) {
	r := &reader{consume: &consume{topic: "a"}}
	bad := rawfetch.BatchError{First: 40, Last: 44, Err: io.ErrUnexpectedEOF}
	clitest.ExpectText(t, clierr.Format(r.batchError(3, bad)), "a partition 3",
		"offset 40 is corrupt", "hint: retry")
	bad.Malformed = true
	clitest.ExpectText(t, clierr.Format(r.batchError(3, bad)), "offsets 40 to 44 is malformed",
		"--partition 3 --offset 45")
	r.group = "g"
	clitest.ExpectText(t, clierr.Format(r.batchError(3, bad)), "g --topic a:3 --to 45 --execute")
}

// The fetch in skipGaps must use the client's isolation level, because a broker that cannot rebuild
// a transaction index fails only read_committed fetches.
func TestIdlePartitionIsProbedAtTheSameIsolationLevel(t *testing.T) {
	for level, committed := range []bool{false, true} {
		r := &reader{consume: &consume{committed: committed}}
		if got := r.fetchOptions().Request().IsolationLevel; int(got) != level {
			t.Errorf("--committed=%v: isolation level %d", committed, got)
		}
	}
}
