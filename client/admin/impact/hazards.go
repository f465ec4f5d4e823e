package impact

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/client/admin"
	"odradek/core/protocol/statetopic"
)

const (
	retentionMs    = "retention.ms"
	retentionBytes = "retention.bytes"
	cleanupPolicy  = "cleanup.policy"
	remoteEnable   = "remote.storage.enable"
	// unknown stands for a value that the caller may not read.
	unknown = "an unknown value"
)

// hazard describes the changes of one topic config that can lose records.
type hazard struct {
	name    string
	applies func(old, next string) bool
	text    string
}

var hazards = []hazard{
	{retentionMs, lowers, "older records can be deleted permanently"},
	{retentionBytes, lowers, "each partition's oldest records can be deleted permanently"},
	{cleanupPolicy, adds("compact"), "only the latest record of each key is kept"},
	{cleanupPolicy, adds("delete"), "the retention limits apply to all records"},
	{"delete.retention.ms", lowers, "tombstones can be deleted before consumers have read them"},
	{"min.compaction.lag.ms", lowers, "compaction can delete overwritten records sooner"},
	{"max.compaction.lag.ms", lowers, "compaction can delete overwritten records sooner"},
	{"min.insync.replicas", lowers, "fewer broker failures can lose acknowledged records"},
	{"unclean.leader.election.enable", enables,
		"an out-of-sync replica can become the leader, which loses acknowledged records"},
	{"remote.log.delete.on.disable", enables,
		"disabling tiered storage will delete the records in remote storage"},
	{remoteEnable, func(old, next string) bool { return enables(next, old) },
		"the records in remote storage can be deleted permanently"},
}

// lowers reports whether next can be a lower limit than old. A negative limit means unlimited.
func lowers(old, next string) bool {
	from, fromErr := strconv.ParseInt(old, 10, 64)
	to, toErr := strconv.ParseInt(next, 10, 64)
	return toErr != nil || to >= 0 && (fromErr != nil || from < 0 || to < from)
}

func enables(old, next string) bool {
	return !strings.EqualFold(old, "true") && !strings.EqualFold(next, "false")
}

func adds(policy string) func(old, next string) bool {
	return func(old, next string) bool {
		return (next == unknown || strings.Contains(next, policy)) && !strings.Contains(old, policy)
	}
}

// wrongUnit objects to a retention time that is a customary number of days, or days in seconds. Any
// other low limit may be a script's way to empty a topic.
func wrongUnit(name string, value *string) string {
	if value == nil || strings.TrimPrefix(name, "log.") != retentionMs {
		return ""
	}
	const daySeconds = 24 * 60 * 60
	n, _ := strconv.ParseInt(strings.TrimSpace(*value), 10, 64) // the broker rejects other texts
	switch {
	case slices.Contains([]int64{7, 14, 30, 90, 365}, n):
		return fmt.Sprintf("%s=%d means %[2]d milliseconds (for days, write %[1]s=%[2]dd)", name, n)
	case n > 0 && n%daySeconds == 0 && n%1000 != 0:
		return fmt.Sprintf("%s=%d is in milliseconds, not seconds (for days, write %[1]s=%[3]dd)",
			name, n, n/daySeconds)
	}
	return ""
}

// routine reports whether a config change is normal maintenance even for an internal topic.
func routine(topic string, change kadm.AlterConfig) bool {
	switch change.Name {
	case "max.message.bytes": // unless it falls below the default of about 1 MB
		return change.Value == nil || !lowers("1000000", *change.Value)
	case "min.insync.replicas", "leader.replication.throttled.replicas",
		"follower.replication.throttled.replicas", "segment.bytes", "segment.ms",
		"min.cleanable.dirty.ratio", "max.compaction.lag.ms", "compression.type":
		return true
	case cleanupPolicy: // only restoring the policy that the topic needs
		needed := "compact"
		switch statetopic.Of(topic, "") {
		case statetopic.Queues, statetopic.RemoteIndex, statetopic.Repartition:
			needed = "delete"
		}
		return change.Op == kadm.SetConfig && *change.Value == needed
	case retentionMs, retentionBytes:
		return change.Op == kadm.SetConfig && *change.Value == "-1"
	}
	return !admin.IsBrokerTopic(topic)
}
