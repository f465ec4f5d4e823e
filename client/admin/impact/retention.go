package impact

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin"
	"odradek/core/base/units"
	"odradek/core/kafka"
)

func limitsRetention(name string) bool {
	return name == retentionMs || name == retentionBytes || name == cleanupPolicy ||
		name == remoteEnable
}

// ofRetention measures the records that topics already hold beyond the limits in their future
// configs. The figures are upper bounds, because retention deletes whole segments.
func ofRetention(ctx context.Context, client *kgo.Client, future map[string]values,
	now time.Time) (i Impact) {
	// The hazard is reported even if no topic can be measured.
	listing, cancel := limit(ctx)
	defer cancel()
	topics, _ := lookUp(listing, client, slices.Collect(maps.Keys(future)))
	logs := measure(ctx, client, topics)
	query := admin.OffsetQuery{Client: client, Topics: topics, Timeout: measureTimeout}
	lost := expired(ctx, query, logs, future, now)
	lost.addRemote(ctx, query, logs, future)
	for _, name := range topics.Names() {
		var records, old, excess int64
		for p := range topics[name].Partitions {
			log := logs.Of(name, p)
			records += max(0, log.Records())
			old += lost[name][p].records()
			if bytesMax := future[name].number(retentionBytes); bytesMax >= 0 && deletes(future[name]) {
				excess += max(0, max(log.Bytes, log.TotalBytes())-bytesMax)
			}
		}
		var amounts []string
		if old > 0 {
			amounts = append(amounts, units.Plural(old, "record"))
		}
		if excess > 0 {
			amounts = append(amounts, units.ByteSize(excess).String())
		}
		if held := contents(topics[name], logs); len(amounts) > 0 {
			i.effect("expire up to %s of topic %s (now %s)", strings.Join(amounts, " and "), name, held)
		} else if records > 0 && len(topics) <= linesMax {
			i.effect("apply to topic %s (now %s)", name, held)
		}
	}
	if more := int64(len(i.Effects) - linesMax); more > 0 {
		i.Effects = i.Effects[:linesMax]
		i.effect("expire records of %s", units.Plural(more, "more topic"))
	}
	i.Add(lost.readers(ctx, client, false))
	return i
}

// deletes reports whether the retention limits may apply to a topic.
func deletes(configs values) bool { return adds("delete")("", configs.text(cleanupPolicy)) }

// expired returns the records that are older than the future retention.ms of their topics.
func expired(ctx context.Context, query admin.OffsetQuery, logs *admin.LogExtents,
	future map[string]values, now time.Time) losses {
	byAge := map[int64]kadm.TopicsSet{}
	query.Topics.EachPartition(func(p kadm.PartitionDetail) {
		age := future[p.Topic].number(retentionMs)
		if age >= 0 && deletes(future[p.Topic]) && logs.Of(p.Topic, p.Partition).Records() > 0 {
			set := byAge[age]
			set.Add(p.Topic, p.Partition)
			byAge[age] = set
		}
	})
	ctx, cancel := limit(ctx)
	defer cancel()
	lost := losses{}
	for age, set := range byAge {
		cutoff := kafka.Timestamp(max(0, now.UnixMilli()-age))
		query.List(ctx, admin.AssignmentOf(set), cutoff).Each(func(kept kadm.ListedOffset) {
			log := logs.Of(kept.Topic, kept.Partition)
			if kept.Offset >= 0 {
				log.End = kept.Offset
			}
			if kept.Err == nil && log.Records() > 0 {
				lost.add(kept.Topic, kept.Partition, span{log.Start, log.End})
			}
		})
	}
	return lost
}

// addRemote adds the records that are only in remote storage, for the topics that can lose them:
// those that are not tiered in future, and those that may exceed their retention.bytes. The sizes
// of single segments are unknown, so a size limit may delete all of them.
//
// When tiering is disabled, the highest local start of any replica becomes the log start. Only the
// leader reports its own, so with several replicas the bound is the end of the uploaded records.
func (l losses) addRemote(ctx context.Context, query admin.OffsetQuery, logs *admin.LogExtents,
	future map[string]values) {
	var set, replicated kadm.TopicsSet
	query.Topics.EachPartition(func(p kadm.PartitionDetail) {
		configs := future[p.Topic]
		log, bytesMax := logs.Of(p.Topic, p.Partition), configs.number(retentionBytes)
		fits := log.RemoteBytes() >= 0 && log.TotalBytes() <= bytesMax
		limited := bytesMax >= 0 && deletes(configs) && !fits
		untiered := !strings.EqualFold(configs[remoteEnable], "true")
		if (limited || untiered) && log.Records() > 0 {
			set.Add(p.Topic, p.Partition)
			if untiered && len(p.Replicas) > 1 {
				replicated.Add(p.Topic, p.Partition)
			}
		}
	})
	ctx, cancel := limit(ctx)
	defer cancel()
	starts := query.List(ctx, admin.AssignmentOf(set), kafka.EarliestLocalTimestamp)
	uploaded := query.List(ctx, admin.AssignmentOf(replicated), kafka.LatestTieredTimestamp)
	starts.Each(func(local kadm.ListedOffset) {
		log, end := logs.Of(local.Topic, local.Partition), local.Offset
		if last, requested := uploaded.Lookup(local.Topic, local.Partition); requested {
			end = highestLocalStart(log, end, last, future[local.Topic])
		}
		if local.Err == nil && end > max(log.Start, l[local.Topic][local.Partition].end) {
			l.add(local.Topic, local.Partition, span{log.Start, end})
		}
	})
}

// highestLocalStart bounds the local starts of all replicas, given the leader's and the last
// uploaded offset.
func highestLocalStart(log admin.LogExtent, leader int64, last kadm.ListedOffset,
	configs values) int64 {
	offloaded := leader > log.Start
	switch {
	case !offloaded && strings.Contains(configs[cleanupPolicy], "compact"): // only mirrored
	case last.Err == nil:
		return max(leader, last.Offset+1)
	case offloaded || log.Tiers != nil: // the store is unavailable
		return log.End
	}
	return leader
}
