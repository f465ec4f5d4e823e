package cli

import (
	"io"
	"strings"
	"testing"
)

func TestConfirmNeedsAnExplicitYes(t *testing.T) {
	for input, accepted := range map[string]bool{"y\n": true, " YES\r\n": true, "\n": false,
		"": false, "no\n": false} {
		c := &Console{In: strings.NewReader(input), Err: io.Discard}
		if err := c.Confirm(t.Context(), "Continue?"); (err == nil) != accepted {
			t.Errorf("input %q: %v", input, err)
		}
	}
}
