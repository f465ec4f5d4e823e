package clierr

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

func TestClosedConnectionIsNotAnAuthError(t *testing.T) {
	got := Format(Wrap("create topics", &kgo.ErrFirstReadEOF{}))
	if !strings.HasPrefix(got, "create topics: the broker closed the connection without") ||
		!strings.Contains(got, "may still have been applied") {
		t.Errorf("got %s", got)
	}
}

func TestHintsAreDeduplicated(t *testing.T) {
	outOfRange := Wrap("partition 0", kerr.OffsetOutOfRange)
	got := Format(errors.Join(outOfRange, outOfRange, Wrap("partition 1", kerr.MessageTooLarge),
		outOfRange))
	if n := strings.Count(got, hints[kerr.OffsetOutOfRange]); n != 1 ||
		!strings.HasSuffix(got, "hint: "+hints[kerr.OffsetOutOfRange]) ||
		!strings.Contains(got, hints[kerr.MessageTooLarge]) {
		t.Errorf("got %s", got)
	}
}

func TestFormatKeepsTheTextBetweenWrappedErrors(t *testing.T) {
	err := fmt.Errorf("%w: /disk1: %w; replace the disk", errors.New("failed"), errors.New("EIO"))
	if got := Format(err); got != err.Error() {
		t.Errorf("got %q, want %q", got, err)
	}
}

func TestFormatJoined(t *testing.T) {
	err := errors.Join(Wrap("delete topic a", kerr.TopicAuthorizationFailed), errors.New("second"))
	want := "delete topic a: Not authorized to access topics: [Topic authorization failed.] " +
		"(TOPIC_AUTHORIZATION_FAILED)\nhint: check the ACLs of this principal; producing to a missing " +
		"topic also needs Create\nodradek: second"
	if got := Format(err); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestOnlyAnUnexplainedPolicyViolationGetsAHint(t *testing.T) {
	for _, reason := range []string{"", "it is full"} {
		got := Format(WrapResponse("line 1", kerr.PolicyViolation, reason))
		if strings.Contains(got, "hint:") != (reason == "") {
			t.Errorf("got %s", got)
		}
	}
}
