package jepsen

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/core/metadata/config"
	"odradek/jepsen/history"
)

const (
	defaultReplicas = 3
	unlimited       = "-1"
)

var errRecreated = errors.New("the topic was deleted, and its name belongs to another one")

// createTopic creates a topic without retention, unless the configs set one.
func (r *recorder) createTopic(ctx context.Context) error {
	admin := kadm.NewClient(r.control.Client)
	admin.SetTimeoutMillis(int32(r.Timeout.Milliseconds()))
	if r.Replicas == 0 {
		brokers, err := admin.ListBrokers(ctx)
		if err != nil {
			return clierr.Wrap("list the brokers", err)
		}
		r.Replicas = int16(min(len(brokers), defaultReplicas))
	}
	configs := map[string]*string{
		config.RetentionMs:    new(unlimited),
		config.RetentionBytes: new(unlimited),
	}
	maps.Copy(configs, r.Configs)
	r.rules = history.Rules{
		Stale: true,
		Retention: *configs[config.RetentionMs] != unlimited ||
			*configs[config.RetentionBytes] != unlimited,
	}
	created, err := admin.CreateTopic(ctx, r.Partitions, r.Replicas, configs, r.Topic)
	switch {
	case errors.Is(err, kerr.TopicAlreadyExists):
		return &cli.Error{Message: "topic " + r.Topic + " already exists",
			Hint: "a recording needs a new topic; omit --topic, or choose another name"}
	case err != nil:
		return fmt.Errorf("create topic %s: %s", r.Topic, cmp.Or(created.ErrMessage, err.Error()))
	}
	r.topicID = created.ID
	return nil
}

// DeleteTopic deletes the run's topic, unless it has been replaced.
func (r *recorder) DeleteTopic(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 2*r.Timeout)
	defer cancel()
	if _, err := r.control.describe(ctx); err != nil {
		return err
	}
	_, err := kadm.NewClient(r.control.Client).DeleteTopic(ctx, r.Topic)
	return err
}
