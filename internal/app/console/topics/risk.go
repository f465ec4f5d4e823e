package topics

import (
	"strconv"
	"strings"
)

// hazard describes the changes of one setting that can lose records.
type hazard struct {
	applies func(old, next string) bool
	text    string
}

var hazards = map[string]hazard{
	"retention.ms":    {lowers, "Records older than the new limit can be deleted permanently."},
	"retention.bytes": {lowers, "The oldest records above the new limit can be deleted permanently."},
	"cleanup.policy": {addsPolicy, "Records can be deleted permanently: compact keeps only the " +
		"latest record of each key, and delete applies the retention limits to all records."},
	"delete.retention.ms":   {lowers, "Tombstones can be deleted before consumers have read them."},
	"min.compaction.lag.ms": {lowers, "Compaction can delete overwritten records sooner."},
	"max.compaction.lag.ms": {lowers, "Compaction can delete overwritten records sooner."},
	"min.insync.replicas":   {lowers, "Fewer broker failures can then lose acknowledged records."},
	"unclean.leader.election.enable": {enables,
		"An out-of-sync replica can become the leader, which loses acknowledged records."},
	"remote.log.delete.on.disable": {enables,
		"Disabling tiered storage will delete the records in remote storage."},
	"remote.storage.enable": {func(old, next string) bool { return enables(next, old) },
		"The records in remote storage can be deleted permanently."},
}

// riskOf explains how a change can lose records, or returns "". A nil value resets the setting,
// which counts as a risk because brokers do not reliably report the value that it would inherit.
func riskOf(name, old string, next *string) string {
	switch h, found := hazards[name]; {
	case found && next == nil:
		return "The topic will inherit the broker's value, which may be less safe. " + h.text
	case found && h.applies(old, *next):
		return h.text
	}
	return ""
}

// lowers reports whether next is a lower limit than old. A negative limit means unlimited. It
// returns true if either value is not a number.
func lowers(old, next string) bool {
	from, fromErr := strconv.ParseInt(old, 10, 64)
	to, toErr := strconv.ParseInt(next, 10, 64)
	return fromErr != nil || toErr != nil || to >= 0 && (from < 0 || to < from)
}

func enables(old, next string) bool {
	return !strings.EqualFold(old, "true") && !strings.EqualFold(next, "false")
}

func addsPolicy(old, next string) bool {
	adds := func(policy string) bool {
		return strings.Contains(strings.ToLower(next), policy) && !strings.Contains(old, policy)
	}
	return adds("compact") || adds("delete")
}
