package mirror

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/connect"
)

const (
	javaGroupSetting   = "mirrormaker.group.id"
	javaOffsetsSetting = "mirrormaker.offsets.topics"
)

// nextOffsets holds the offset at which to continue each partition.
type nextOffsets = map[connect.TopicPartition]int64

// checkJavaStopped fails while the Java MirrorMaker that this connector replaces is running.
func (l *link) checkJavaStopped(ctx context.Context) error {
	group := l.task.Config.String(javaGroupSetting)
	if group == "" {
		return nil
	}
	described, err := l.target.Admin.DescribeGroups(ctx, group)
	if _, denied := errors.AsType[*kadm.AuthError](err); err != nil && !denied {
		return fmt.Errorf("describe group %s in the target cluster: %w", group, err)
	}
	if g := described[group]; g.ProtocolType == "connect" && len(g.Members) > 0 {
		return fmt.Errorf("a Java MirrorMaker is running in the target's group %s, so records would be "+
			"copied twice; stop it, or if it copies other topics, set %s to an empty value",
			group, javaGroupSetting)
	}
	return nil
}

// readJavaOffsets returns the offsets that Java workers have stored in the target cluster for this
// source alias, under this connector's name or that of a dedicated MirrorMaker.
func (l *link) readJavaOffsets(ctx context.Context) (nextOffsets, error) {
	topics := []string{"connect-offsets", "mm2-offsets." + l.names.sourceAlias + ".internal"}
	if l.task.Config.Has(javaOffsetsSetting) {
		topics = l.task.Config.List(javaOffsetsSetting)
	}
	offsets := nextOffsets{}
	for _, topic := range topics {
		for index := range l.target.Topics[topic].Partitions {
			err := l.target.Log(topic, index).Scan(ctx, 0,
				func(r *kgo.Record) { l.applyJavaOffset(offsets, r) })
			if err != nil {
				return nil, fmt.Errorf("read a Java MirrorMaker's offsets from topic %s: %w; check the ACLs, "+
					"or if there are none, set %s to an empty value", topic, err, javaOffsetsSetting)
			}
		}
	}
	return offsets, nil
}

func (l *link) applyJavaOffset(offsets nextOffsets, r *kgo.Record) {
	var connector string
	var key struct {
		Cluster string
		connect.TopicPartition
	}
	if json.Unmarshal(r.Key, &[]any{&connector, &key}) != nil || key.Cluster != l.names.sourceAlias ||
		connector != l.task.Connector && connector != "MirrorSourceConnector" {
		return
	}
	value := struct{ Offset int64 }{-1}
	if json.Unmarshal(r.Value, &value) != nil || value.Offset < 0 || value.Offset == math.MaxInt64 {
		delete(offsets, key.TopicPartition)
	} else {
		offsets[key.TopicPartition] = value.Offset + 1
	}
}
