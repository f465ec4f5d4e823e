package cluster

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
	"odradek/core/quota"
)

// decideWithinQuota makes a decision under the caller's controller_mutation_rate. Only the active
// controller counts mutations, so that quota holds for the cluster. The broker that has the
// client's connection mutes it: see session.setThrottle.
func (c *activeController) decideWithinQuota(decision controller.Decision, caller *kafka.Caller,
	q kmsg.Request) ([]record.Record, kmsg.Response) {
	s, view := c.manager, c.view()
	limit := s.quotas.Rules.Find(quota.Mutations, caller.Principal.Name, caller.ClientID)
	if limit == nil {
		return decision.Decide(view, caller, q)
	}
	view.Mutations = controller.NewMutationQuota(s.quotas.BucketOf(limit), s.World.Loop.Now(), q)
	records, response := decision.Decide(view, caller, q)
	if throttle := view.Mutations.Throttle; throttle > 0 {
		response.(kmsg.SetThrottleResponse).SetThrottle(quota.Millis(throttle))
	}
	return records, response
}
