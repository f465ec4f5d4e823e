package mirror

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/core/protocol/statetopic"
)

// registryReader holds the versions in a schema registry's topic. The zero value has read nothing.
type registryReader struct {
	schemaCatalog
	topicID kadm.TopicID
	last    sourceWitness
}

// catchUp reads the committed records, and starts again if the topic was recreated or restored.
// Records that a mirror has copied from origin, unless that is nil, are not the registry's own.
func (g *registryReader) catchUp(ctx context.Context, log, origin *partitionLog) error {
	err := g.last.check(ctx, log)
	_, diverged := errors.AsType[divergence](err)
	if diverged || log.ID != g.topicID {
		*g = registryReader{topicID: log.ID}
		err = nil
	}
	if err == nil {
		err = log.Scan(ctx, g.last.Next, func(r *kgo.Record) {
			g.last = witnessOf(r)
			copied := origin != nil &&
				hasOrigin(r, origin.cluster.ID, logTagOf(origin.cluster.ID, origin))
			g.Apply(r.Key, r.Value, copied)
		})
	}
	if err != nil && !errors.Is(err, kerr.UnstableOffsetCommit) {
		return fmt.Errorf("read the schemas in topic %s: %w", log.Topic, err)
	}
	return nil
}

// registryPair is a registry's topic in each cluster.
type registryPair struct{ source, target registryReader }

// checkRegistry fails if a run has records of a schema registry, and the target topic has schemas
// of its own that they contradict. It does not depend on the topic's name or how it was selected.
func (s *source) checkRegistry(ctx context.Context, r *run) error {
	p := r.partition
	first := slices.IndexFunc(r.records, func(r *kgo.Record) bool { return !r.Attrs.IsControl() })
	if first < 0 || s.task.Reroutes || !statetopic.IsRegistryKey(r.records[first].Key) {
		return nil
	}
	if p.registries == nil {
		p.registries = new(registryPair)
	}
	pair := p.registries
	source, target := s.logs(p.TopicPartition)
	if err := pair.source.catchUp(ctx, source, nil); err != nil {
		return readError("source", err)
	}
	if err := pair.target.catchUp(ctx, target, source); err != nil {
		return readError("target", err)
	}
	if err := pair.target.Conflict(&pair.source.schemaCatalog); err != nil {
		return fmt.Errorf("copying would overwrite the target's own schemas: %w in the source; add %s "+
			"to topics.exclude, and %s", err, p.Topic, s.origins.remedy())
	}
	return nil
}
