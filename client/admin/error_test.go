package admin

import (
	"errors"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
)

func TestWrapKeepsTheMessageOfAResponse(t *testing.T) {
	err := wrap("reassign", &kadm.ErrAndMessage{Err: kerr.PolicyViolation, ErrMessage: "it is full"})
	if err.Error() != "reassign: it is full" || !errors.Is(err, kerr.PolicyViolation) {
		t.Errorf("got %v", err)
	}
}
