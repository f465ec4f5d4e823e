package admin

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// lookupCodes responds to each coordinator lookup with its next error code.
type lookupCodes []int16

func (l *lookupCodes) Request(context.Context, kmsg.Request) (kmsg.Response, error) {
	found := []kmsg.FindCoordinatorResponseCoordinator{{ErrorCode: (*l)[0]}}
	*l = (*l)[1:]
	return &kmsg.FindCoordinatorResponse{Coordinators: found}, nil
}

func TestAwaitCoordinator(t *testing.T) {
	missing := kerr.CoordinatorNotAvailable.Code
	for name, c := range map[string]struct {
		codes lookupCodes
		want  error
	}{
		"new cluster": {lookupCodes{missing, missing, 0}, nil},
		"denied":      {lookupCodes{kerr.GroupAuthorizationFailed.Code}, nil},
		"outage":      {lookupCodes{missing, missing, missing}, kerr.CoordinatorNotAvailable},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), 2*pollInterval+time.Millisecond)
			defer cancel()
			if err := AwaitCoordinator(ctx, &c.codes, "g"); !errors.Is(err, c.want) || len(c.codes) > 0 {
				t.Errorf("%s: got %v with %d lookups left, want %v", name, err, len(c.codes), c.want)
			}
		})
	}
}
