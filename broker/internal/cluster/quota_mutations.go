package cluster

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
	"odradek/core/quota"
)

// decideWithinQuota makes a decision under the caller's controller_mutation_rate. Only the active
// controller counts mutations, so the quota is cluster-wide. This function only sets the throttle
// time in the response. The broker to which the client is connected then mutes the connection; see
// session.setThrottle.
func (c *activeController) decideWithinQuota(decision controller.Decision, caller *kafka.Caller,
	q kmsg.Request) ([]record.Record, kmsg.Response) {
	m, view := c.manager, c.view()
	limit := m.quotas.Rules.Find(quota.Mutations, caller.Principal.Name, caller.ClientID)
	if limit == nil {
		return decision.Decide(view, caller, q)
	}
	view.Mutations = controller.NewMutationQuota(m.quotas.BucketOf(limit), m.World.Loop.Now(), q)
	records, response := decision.Decide(view, caller, q)
	if throttle := view.Mutations.Throttle; throttle > 0 {
		response.(kmsg.SetThrottleResponse).SetThrottle(quota.Millis(throttle))
	}
	return records, response
}
