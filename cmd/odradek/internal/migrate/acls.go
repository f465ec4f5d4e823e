package migrate

import (
	"context"
	"errors"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin"
	"odradek/core/acl"
)

// readACLs reads the ACLs if some broker would ignore their CIDR ranges.
func (c *checker) readACLs(ctx context.Context, seed kmsg.Requestor) {
	if !slices.ContainsFunc(c.cluster.brokers, func(b *runningBroker) bool {
		return admin.IgnoresNetworks(b.features)
	}) {
		return
	}
	err := c.step(ctx, "reading the ACLs", func(ctx context.Context) (err error) {
		c.cluster.acls, err = admin.ListACLs(ctx, seed, nil)
		return err
	})
	if err != nil && !errors.Is(err, kerr.SecurityDisabled) &&
		!errors.Is(err, kerr.ClusterAuthorizationFailed) { // checkHealth reports a denial
		c.add(statusUnchecked, "security", "%s", c.Explain(err)).fix("retry, or raise --timeout")
	}
}

// checkACLs reports the ACLs that the migration brings into effect.
func (c *checker) checkACLs() {
	var ranges []string
	for _, e := range c.cluster.acls {
		if _, ok := acl.ParseNetwork(e.Host); ok {
			ranges = append(ranges, e.Host)
		}
	}
	if slices.Sort(ranges); len(ranges) > 0 {
		c.add(statusWarning, "security", "the ACLs for %s have no effect before Kafka 4.4, but Odradek "+
			"applies them", admin.Abbreviate(slices.Compact(ranges))).
			fix("review them with `odradek acls list`, and remove those that should not apply")
	}
}
