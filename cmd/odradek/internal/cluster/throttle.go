package cluster

import (
	"context"
	"fmt"
	"strconv"

	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/core/metadata/config"
	"odradek/internal/units"
)

// inheritThrottle reports an existing replication throttle. A run that resumes moves or has --limit
// takes it over and removes it at the end. Other runs keep it, because an operator may have set it.
func (m *reassignment) inheritThrottle(ctx context.Context, topics []string, resumed bool) {
	limit, throttled := activeThrottle(ctx, m.admin, topics)
	if len(throttled) == 0 {
		return
	}
	outcome := "remove it with --execute --limit 0"
	if m.limitGiven {
		outcome = "--limit replaces it"
	} else if resumed {
		m.limit, outcome = limit, "it is removed after the reassignment; change it with --limit"
	}
	if m.limitGiven || resumed {
		m.inherited, m.topics = true, throttled
	}
	fmt.Fprintf(m.Console.Err, "a replication throttle of %s/s is active: %s\n", limit, outcome)
}

// activeThrottle reads the configs that setThrottle writes. It finds nothing without the
// DescribeConfigs permission, which a reassignment does not require.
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
func (m *reassignment) setThrottle(ctx context.Context) error {
	if m.limit <= 0 {
		return m.removeThrottle(ctx)
	}
	rate, all := fmt.Sprint(int64(m.limit)), "*"
	return m.alterThrottle(ctx, kadm.SetConfig, &rate, &all)
}

func (m *reassignment) removeThrottle(ctx context.Context) error {
	if m.limit <= 0 && !m.inherited {
		return nil
	}
	return m.alterThrottle(ctx, kadm.DeleteConfig, nil, nil)
}

func (m *reassignment) alterThrottle(ctx context.Context, op kadm.IncrementalOp,
	rate, replicas *string) error {
	responses, err := m.admin.AlterBrokerConfigs(ctx, []kadm.AlterConfig{
		{Op: op, Name: config.FollowerThrottledRate, Value: rate},
		{Op: op, Name: config.LeaderThrottledRate, Value: rate}})
	if err == nil {
		err = firstError(responses)
	}
	if err != nil {
		return clierr.Wrap("change the replication throttle of the brokers", err)
	}
	responses, err = m.admin.AlterTopicConfigs(ctx, []kadm.AlterConfig{
		{Op: op, Name: config.FollowerThrottledReplicas, Value: replicas},
		{Op: op, Name: config.LeaderThrottledReplicas, Value: replicas}}, m.topics...)
	if err == nil {
		err = firstError(responses)
	}
	if err != nil {
		return clierr.Wrap("change the replication throttle of the topics", err)
	}
	return nil
}

func firstError(responses kadm.AlterConfigsResponses) error {
	for _, a := range responses {
		if a.Err != nil {
			return clierr.WrapResponse(a.Name, a.Err, a.ErrMessage)
		}
	}
	return nil
}
