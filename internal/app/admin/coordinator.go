package admin

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/internal/base/wait"
)

// AwaitCoordinator waits while a group has no coordinator, and fails if ctx ends meanwhile. Other
// errors are left for the caller's next request to report.
//
// Apache Kafka starts to create __consumer_offsets at the first lookup, and the client does not
// retry the lookups of its describe requests.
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
