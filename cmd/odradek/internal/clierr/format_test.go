package clierr

import (
	"errors"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

func TestAClosedConnectionIsNotBlamedOnALogin(t *testing.T) {
	got := Format(Wrap("create topics", &kgo.ErrFirstReadEOF{}))
	if !strings.HasPrefix(got, "create topics: the broker closed the connection without") ||
		!strings.Contains(got, "may have been made all the same") {
		t.Errorf("got %s", got)
	}
}

func TestAHintIsGivenOnce(t *testing.T) {
	gone := Wrap("partition 0", kerr.OffsetOutOfRange)
	got := Format(errors.Join(gone, gone, Wrap("partition 1", kerr.MessageTooLarge), gone))
	if n := strings.Count(got, hints[kerr.OffsetOutOfRange]); n != 1 ||
		!strings.HasSuffix(got, "hint: "+hints[kerr.OffsetOutOfRange]) ||
		!strings.Contains(got, hints[kerr.MessageTooLarge]) {
		t.Errorf("got %s", got)
	}
}

func TestExplainJoined(t *testing.T) {
	err := errors.Join(Wrap("delete topic a", kerr.TopicAuthorizationFailed), errors.New("second"))
	want := "delete topic a: Not authorized to access topics: [Topic authorization failed.] " +
		"(TOPIC_AUTHORIZATION_FAILED)\n" +
		"hint: this client may not do that\nodradek: second"
	if got := Format(err); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
