package admin

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/netio/wait"
)

// AwaitCoordinator waits until a group has a coordinator, and fails if ctx is done first. It
// ignores all errors except COORDINATOR_NOT_AVAILABLE; the caller's next request reports them.
//
// Apache Kafka starts to create __consumer_offsets at the first FindCoordinator request, and the
// client does not retry FindCoordinator when it describes a group.
func AwaitCoordinator(ctx context.Context, client kmsg.Requestor, group string) error {
	unavailable := func(c kmsg.FindCoordinatorResponseCoordinator) bool {
		return c.ErrorCode == kerr.CoordinatorNotAvailable.Code
	}
	for {
		request := kmsg.FindCoordinatorRequest{CoordinatorKeys: []string{group}}
		response, err := request.RequestWith(ctx, client)
		if err != nil || !slices.ContainsFunc(response.Coordinators, unavailable) {
			return nil
		}
		if !wait.Sleep(ctx, pollInterval) {
			return wrap("describe group "+group, kerr.CoordinatorNotAvailable)
		}
	}
}
