package checks

import (
	"testing"

	"odradek/core/metadata/config"
	"odradek/sim/campaign/internal/shape"
)

func TestATransactionMayHangOnlyWithoutVerification(t *testing.T) {
	for value, want := range map[string]bool{"true": false, "false": true, " FALSE ": true} {
		s := &shape.Shape{Settings: []config.Entry{{Name: config.TransactionVerification, Value: value}}}
		if got := mayHang(s, 4); got != want {
			t.Errorf("verification %q: may hang is %v", value, got)
		}
	}
}
