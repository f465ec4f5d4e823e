package restore

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/units"
	"odradek/core/kafka"
	"odradek/core/protocol/statetopic"
	"odradek/core/protocol/walltime"
	"odradek/core/remote"
	"odradek/core/task"
)

// The defaults of the lost cluster may have differed from this one's. The code here keeps such a
// difference from deleting what was just restored.

const (
	cleanupPolicy, retentionMs, retentionBytes = "cleanup.policy", "retention.ms", "retention.bytes"
)

// effectiveConfigs returns a topic's settings once the backup's defaults have been restored.
func (p *Plan) effectiveConfigs(topic *Topic,
	described []kmsg.CreateTopicsResponseTopicConfig) map[string]string {
	values := withoutThrottles(topic.configs)
	for _, c := range described {
		if c.Value != nil {
			values[c.Name] = *c.Value
		}
	}
	if p.backup == nil {
		return values
	}
	for _, c := range p.backup.configs {
		name, _ := strings.CutPrefix(c.Name, "log.")
		if _, own := topic.configs[name]; !own && c.ResourceType == int8(kmsg.ConfigResourceTypeBroker) {
			values[name] = c.Value
		}
	}
	return values
}

// keepRetention overrides the defaults in effective that are below what the topic had, or unknown.
func (p *Plan) keepRetention(topic *Topic, effective map[string]string) {
	for _, name := range []string{retentionMs, retentionBytes} {
		had, stored := topic.directory.Topic.Retention[name]
		limit, err := strconv.ParseInt(effective[name], 10, 64)
		if _, own := topic.configs[name]; own || !stored ||
			err == nil && (limit < 0 || had >= 0 && had <= limit) {
			continue
		}
		value := strconv.FormatInt(had, 10)
		topic.configs[name], effective[name] = value, value
		p.warnf("topic %s gets %s=%s, which was the default of its cluster", topic.Name, name, value)
	}
}

// checkCleanup keeps the cleanup policy with which the records were uploaded, and reports the
// records that retention would delete at once.
func (p *Plan) checkCleanup(topic *Topic, effective map[string]string,
	manifests []*remote.Manifest) {
	manifests = slices.DeleteFunc(slices.Clone(manifests),
		func(m *remote.Manifest) bool { return len(m.Entries) == 0 })
	policy := effective[cleanupPolicy]
	if topic.compacted = strings.Contains(policy, "compact"); len(manifests) == 0 {
		return
	}
	compacted := slices.ContainsFunc(manifests, func(m *remote.Manifest) bool { return m.Mirror })
	if topic.isImplicit() { // it is mirrored under any policy
		compacted = topic.kind() != statetopic.Repartition
	}
	if _, own := topic.configs[cleanupPolicy]; !own && compacted != topic.compacted {
		if policy = "delete"; compacted {
			policy = "compact"
		}
		topic.configs[cleanupPolicy], topic.compacted = policy, compacted
		p.warnf("topic %s gets %s=%s, which was the default of its cluster", topic.Name, cleanupPolicy,
			policy)
	}
	if policy != "" && !strings.Contains(policy, "delete") {
		return
	}
	if limit, err := strconv.ParseInt(effective[retentionMs], 10, 64); err == nil && limit >= 0 {
		p.checkAge(topic, manifests, limit)
	}
	limit, err := strconv.ParseInt(effective[retentionBytes], 10, 64)
	if err == nil && limit >= 0 && slices.ContainsFunc(manifests, func(m *remote.Manifest) bool {
		return m.Total().Bytes-m.Entries[0].Bytes >= limit
	}) {
		text := fmt.Sprintf("topic %s exceeds its %s of %v, so its oldest records will be deleted "+
			"from the store", topic.Name, retentionBytes, units.ByteSize(limit))
		p.reportExpiry(topic, retentionBytes, limit, text)
	}
}

// reportExpiry objects to a retention limit that would delete restored records, of which the store
// has the only copy. It merely warns if the user has chosen a limit that is no lower than the
// topic's own, and in a rehearsal, which deletes nothing from the original store.
func (p *Plan) reportExpiry(topic *Topic, setting string, limit int64, text string) {
	_, chosen := p.overrides(topic)[setting]
	own := topic.ownRetention(setting)
	keep := fmt.Sprintf("-c %s=-1, which applies to every restored topic", setting)
	switch {
	case p.announced.Rehearsal, chosen && own >= 0 && own <= limit:
		p.warnf("%s; to keep them, pass %s", text, keep)
	case chosen:
		p.objectf("%s; -c applies to every restored topic, and this one may have had a higher %s: "+
			"omit -c to keep each topic's own, or raise the value", text, setting)
	default:
		p.objectf("%s; --force keeps each topic's own retention and loses them. To keep them, pass %s",
			text, keep)
	}
}

// ownRetention returns the limit that a topic had in its cluster, or -1 if it had none or the store
// does not record it.
func (topic *Topic) ownRetention(setting string) int64 {
	stored := &topic.directory.Topic
	if limit, err := strconv.ParseInt(stored.Configs[setting], 10, 64); err == nil {
		return limit
	}
	if limit, found := stored.Retention[setting]; found {
		return limit
	}
	return -1
}

// compareClocks sets aheadMs. A new cluster has no recorded time, and trusts a wrong clock.
func (p *Plan) compareClocks(t *task.Task) {
	err := call(t, p.client, walltime.LeaderTimeRequest(), func(r *kmsg.DescribeQuorumResponse) error {
		if r.ErrorCode != 0 {
			return kafka.ErrorCode(r.ErrorCode)
		}
		wall, ok := walltime.LeaderTime(r)
		if !ok {
			return errNotYet
		}
		if now := p.client.Now(); walltime.IsFuture(wall, now) {
			p.aheadMs = int64(wall - now)
		}
		return nil
	})
	if err != nil {
		p.warnf("cannot read the cluster's clock: %v. If it is ahead, retention deletes the restored "+
			"records", err)
	}
}

func (p *Plan) objectToClock() {
	text := fmt.Sprintf("the cluster's clock is %v ahead of this machine's, so retention would "+
		"delete restored records from the store; correct the clock and wait for clock.probation.ms, "+
		"or pass -c %s=-1", kafka.Milliseconds(p.aheadMs).Round(time.Second), retentionMs)
	if !slices.Contains(p.Objections, text) {
		p.Objections = append(p.Objections, text)
	}
}

func (p *Plan) checkAge(topic *Topic, manifests []*remote.Manifest, limitMs int64) {
	now := p.client.Now()
	oldest := now
	for _, m := range manifests {
		first := m.Entries[0].Newest()
		oldest = min(oldest, first)
		if p.aheadMs > 0 && int64(now-first)+p.aheadMs > limitMs {
			p.objectToClock()
		}
	}
	if int64(now-oldest) <= limitMs {
		return
	}
	text := fmt.Sprintf("topic %s has records from %v, but its %s is %d, so those before %v will be "+
		"deleted from the store", topic.Name, units.Timestamp(oldest), retentionMs, limitMs,
		units.Timestamp(now-kafka.Timestamp(limitMs)))
	p.reportExpiry(topic, retentionMs, limitMs, text)
}
