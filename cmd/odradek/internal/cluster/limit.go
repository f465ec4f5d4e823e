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

// inheritLimit reports a limit that is in force. A run that resumes moves or has --limit takes it
// over and removes it at the end. Any other run leaves it: an operator may have set it.
func (m *movement) inheritLimit(ctx context.Context, topics []string, resumed bool) {
	limit, throttled := activeLimit(ctx, m.admin, topics)
	if len(throttled) == 0 {
		return
	}
	outcome := "it stays until a run with --execute --limit 0"
	if m.limitGiven {
		outcome = "--limit replaces it"
	} else if resumed {
		m.limit, outcome = limit, "it is removed after the moves, and --limit changes it"
	}
	if m.limitGiven || resumed {
		m.inherited, m.topics = true, throttled
	}
	fmt.Fprintf(m.Console.Err, "a limit of %s/s is in force: %s\n", limit, outcome)
}

// activeLimit reads what bound sets. It finds nothing without the permission to describe configs,
// which moving partitions does not require.
func activeLimit(ctx context.Context, adm *kadm.Client, topics []string) (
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

// bound has every node copy the topics that move at the limited rate, and lift ends that: both by
// the settings that Kafka's own tool uses.
func (m *movement) bound(ctx context.Context) error {
	if m.limit <= 0 {
		return m.lift(ctx)
	}
	rate, all := fmt.Sprint(int64(m.limit)), "*"
	return m.throttle(ctx, kadm.SetConfig, &rate, &all)
}

func (m *movement) lift(ctx context.Context) error {
	if m.limit <= 0 && !m.inherited {
		return nil
	}
	return m.throttle(ctx, kadm.DeleteConfig, nil, nil)
}

func (m *movement) throttle(ctx context.Context, op kadm.IncrementalOp,
	rate, replicas *string) error {
	answers, err := m.admin.AlterBrokerConfigs(ctx, []kadm.AlterConfig{
		{Op: op, Name: config.FollowerThrottledRate, Value: rate},
		{Op: op, Name: config.LeaderThrottledRate, Value: rate}})
	if err == nil {
		err = firstError(answers)
	}
	if err != nil {
		return clierr.Wrap("limit how fast nodes copy", err)
	}
	answers, err = m.admin.AlterTopicConfigs(ctx, []kadm.AlterConfig{
		{Op: op, Name: config.FollowerThrottledReplicas, Value: replicas},
		{Op: op, Name: config.LeaderThrottledReplicas, Value: replicas}}, m.topics...)
	if err == nil {
		err = firstError(answers)
	}
	if err != nil {
		return clierr.Wrap("limit how fast topics are copied", err)
	}
	return nil
}

func firstError(answers kadm.AlterConfigsResponses) error {
	for _, a := range answers {
		if a.Err != nil {
			return clierr.WrapResponse(a.Name, a.Err, a.ErrMessage)
		}
	}
	return nil
}
