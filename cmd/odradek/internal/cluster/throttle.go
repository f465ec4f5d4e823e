package cluster

import (
	"context"
	"fmt"
	"strconv"

	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/core/metadata/config"
	"odradek/internal/admin"
	"odradek/internal/base/units"
)

// inheritThrottle prints a note if a replication throttle is already active. If this run resumes
// moves or has --limit, it takes over the throttle and removes it at the end. Otherwise the
// throttle stays, because an operator may have set it.
func (r *reassignment) inheritThrottle(ctx context.Context, topics []string, resumed bool) {
	limit, throttled := activeThrottle(ctx, kadm.NewClient(r.cluster.Client), topics)
	if len(throttled) == 0 {
		return
	}
	outcome := "remove it with --execute --limit 0"
	if r.limitGiven {
		outcome = "--limit replaces it"
	} else if resumed {
		r.limit, outcome = limit, "it is removed after the reassignment; change it with --limit"
	}
	if r.limitGiven || resumed {
		r.inherited, r.topics = true, throttled
	}
	fmt.Fprintf(r.Console.Err, "a replication throttle of %s/s is active: %s\n", limit, outcome)
}

// activeThrottle returns the rate and the topics of an existing replication throttle. It ignores
// errors, because the user may lack the DescribeConfigs permission, which a reassignment does not
// require.
func activeThrottle(ctx context.Context, adm *kadm.Client, topics []string) (
	limit units.ByteSize, throttled []string) {
	defaults, _ := adm.DescribeBrokerConfigs(ctx)
	for _, r := range defaults {
		for _, c := range r.Configs {
			if c.Key == config.FollowerThrottledRate {
				rate, _ := strconv.ParseInt(c.MaybeValue(), 10, 64)
				limit = units.ByteSize(rate)
			}
		}
	}
	if limit <= 0 {
		return 0, nil
	}
	described, _ := adm.DescribeTopicConfigs(ctx, topics...)
	for _, r := range described {
		for _, c := range r.Configs {
			if c.Key == config.FollowerThrottledReplicas && c.MaybeValue() == "*" {
				throttled = append(throttled, r.Name)
			}
		}
	}
	return limit, throttled
}

// setThrottle limits the replication rate of the affected topics on all nodes, using the same
// configs as kafka-reassign-partitions.sh.
func (r *reassignment) setThrottle(ctx context.Context) error {
	if r.limit <= 0 {
		return r.removeThrottle(ctx)
	}
	return r.throttle().Set(ctx, r.cluster.Client)
}

func (r *reassignment) removeThrottle(ctx context.Context) error {
	if r.limit <= 0 && !r.inherited {
		return nil
	}
	return r.throttle().Remove(ctx, r.cluster.Client)
}

func (r *reassignment) throttle() admin.Throttle {
	return admin.Throttle{Brokers: []string{""}, Rate: r.limit, Topics: r.topics}
}
