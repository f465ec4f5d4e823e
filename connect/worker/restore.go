package worker

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"

	"odradek/client/gateway"
	"odradek/connect"
	"odradek/connect/internal/offsets"
	"odradek/connect/internal/pipeline"
)

// identify sets Task.Deployment, and stores it for the time after a restore.
func (w *Worker) identify(ctx context.Context, c *cluster) error {
	return c.await(&w.config, func() error {
		d, err := c.deployment(ctx, &w.config)
		if err != nil {
			return err
		}
		w.deployment.Store(d.ID)
		err = d.Write(c.gateway, w.config.OffsetTopic, w.config.Group, offsetsTimeout)
		if errors.Is(err, gateway.ErrAuthorization) { // sinks need no access to the offset topic
			return nil
		}
		return err
	})
}

// deployment derives Task.Deployment. The offset topic's ID distinguishes clusters that share a
// cluster ID. The group is included because only tasks of one group fence each other.
func (c *cluster) deployment(ctx context.Context, config *Config) (d offsets.Deployment, _ error) {
	metadata, err := c.admin.Metadata(ctx, config.OffsetTopic)
	described := metadata.Topics[config.OffsetTopic]
	if err := cmp.Or(err, described.Err); err != nil {
		return d, gateway.Classify(err)
	}
	report, err := c.gateway.DescribeAncestry([]string{config.OffsetTopic})
	if err != nil {
		return d, err
	}
	topic := report.Topics[0]
	if topic.ID != described.ID {
		return d, fmt.Errorf("the brokers disagree about the ID of topic %s", config.OffsetTopic)
	}
	original := topic.ID
	if len(topic.Ancestors) > 0 && !report.Rehearsal {
		d, err = offsets.ReadDeployment(c.gateway, config.OffsetTopic, config.Group, offsetsTimeout)
		if err != nil && !errors.Is(err, gateway.ErrAuthorization) {
			return d, err
		}
		if topic.Continues(d.TopicID) {
			return offsets.Deployment{ID: d.ID, TopicID: topic.ID}, nil
		}
		original = cmp.Or(topic.Ancestors[0].ID, original)
	}
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %x", metadata.Cluster, config.Group, original[:]))
	return offsets.Deployment{ID: hex.EncodeToString(sum[:8]), TopicID: topic.ID}, nil
}

// declareState has brokers back up the internal topics that an operator or version 0.4 has created
// under names of their own. It does nothing if the brokers lack the setting.
func (c *cluster) declareState(config *Config) {
	layout := config.layout()
	for _, topic := range layout.Topics() {
		if err := c.gateway.DeclareState(topic, layout.KindOf(topic)); err != nil {
			config.Logger.Warn("an internal topic is not backed up as a state topic", "error", err)
		}
	}
}

// checkRehearsal halts a run that was restored into a rehearsal, unless its settings allow that.
// Runs do not store their settings, so it is unknown whether they differ from production's.
func checkRehearsal(c *cluster, p parsed) error {
	if !c.store.IsHeld(p.Name) || (p.Plugin.Name != "" && p.Common.Bool(pipeline.RehearsalSetting)) {
		return nil
	}
	return connect.Halt(fmt.Errorf("this cluster is a rehearsal, and connector %q could use "+
		"production's systems; check the settings in its file, add %s=true, and pass that file",
		p.Name, pipeline.RehearsalSetting))
}
