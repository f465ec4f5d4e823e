package console

import (
	"cmp"
	"fmt"

	"odradek/client/admin"
	"odradek/cmd/odradek/internal/console/web"
	"odradek/core/base/units"
)

const freeSpace = "Delete topics or records, lower retention.ms or retention.bytes, or add space."

// remedies holds the next step for each kind of problem. Backquotes mark commands.
var remedies = map[admin.ProblemKind]string{
	admin.QuorumLost: "Start a majority of the controllers. Until then, leaders cannot be elected " +
		"and topics cannot be changed.",
	admin.BrokerDown: "Check its log and restart it. If it is permanently lost, see " +
		"`odradek cluster remove --help`.",
	admin.BrokerUnreachable: "Check that it is running and that the console can reach its " +
		"advertised address.",
	admin.DiskFailed: "Repair or replace the disk, then restart the broker.",
	admin.DiskFull:   "Writes to it fail. " + freeSpace,
	admin.StorageError: "Check the broker's log. Without another replica, restore the partition " +
		"from a backup or delete the topic.",
	admin.DiskStalled:      "Check its disks. It resumes without a restart when they do.",
	admin.OutOfInodes:      "Delete topics or unrelated files, or grow the file system.",
	admin.OutOfDescriptors: "Raise its limit on open files.",
	admin.HistoryConflict:  "Stop the nodes that run on empty directories, and mount their disks.",
	admin.RecoveringMetadata: "Start all other controllers, and check its disk. It cannot lead " +
		"the quorum meanwhile.",
	admin.CorruptReplicas: "Repair is automatic. If this lasts, check the broker's log.",
	admin.StrayLogs: "Inspect them with `odradek dump-log`, and delete those that are not " +
		"needed.",
	admin.RemoteStorageFailing: "Check the object store, and its owner with " +
		"`odradek remote list`. Local disks fill up while uploads fail.",
	admin.LossWindowExceeded: "`odradek remote describe` lists the topics. Check the object store, " +
		"the upload quota and open transactions.",
	admin.ClockDisagrees: "Synchronize the system clocks, for example with NTP. No restart is " +
		"needed.",
	admin.ClockUnconfirmed: "Check its system clock. If the time is right, deletion resumes after " +
		"clock.probation.ms.",
	admin.ClockBehindProducers: "Its log has the topic and the difference. No restart is needed.",
	admin.ClientStateFull: "Fix the application that keeps creating producers or groups, or raise " +
		"client.state.max.bytes.",
	admin.RestoreUnfinished: "If it was interrupted, run `odradek remote restore --all` again.",
	admin.BrokerIsolated:    "Check the network between it and the controller listeners.",
	admin.VoterStale:        "Check that it is running and can reach the other controllers.",
	admin.PartitionsOffline: "Reads and writes fail until an eligible replica returns. " +
		"`odradek leaders describe` lists the brokers to restart.",
}

// finding is a problem or warning on the overview page.
type finding struct {
	// Tone is "bad" or "warn".
	Tone, Summary, Detail string
	Link, LinkText        string
	Remedy                string
}

// findingsOf returns the problems that `cluster health` reports, followed by early warnings.
func findingsOf(h *admin.Health) (all []finding) {
	problems := h.Problems()
	for i, p := range append(problems, h.Warnings()...) {
		if b := h.Brokers[p.Node]; p.Kind == admin.VoterStale && b != nil && !b.Up() {
			continue // already reported as a broker failure
		}
		f := finding{Tone: "bad", Summary: web.Capitalize(p.Summary),
			Remedy: cmp.Or(p.Remedy, remedies[p.Kind])}
		if i >= len(problems) {
			f.Tone = "warn"
		}
		if p.Cause != nil {
			f.Detail = p.Cause.Error()
		}
		if p.Node >= 0 {
			f.Link, f.LinkText = web.Path("nodes", p.Node), "Show node"
		} else if p.Kind == admin.HealingObstacle {
			f.Link, f.LinkText = "/healing", "Show self-healing"
		} else if p.Kind == admin.PartitionsOffline {
			f.Detail, f.Link, f.LinkText = admin.Abbreviate(h.Offline), unhealthyTopics, "Show topics"
		}
		all = append(all, f)
	}
	if n := len(h.UnderReplicated); n > 0 {
		all = append(all, finding{Tone: "warn", Link: unhealthyTopics, LinkText: "Show topics",
			Summary: units.Plural(int64(n), "under-replicated partition"),
			Detail:  admin.Abbreviate(h.UnderReplicated),
			Remedy: "Replicas catch up after a restart or reassignment. If they do not, check the " +
				"nodes with out-of-sync replicas."})
	}
	for _, id := range h.BrokerIDs() {
		for _, dir := range h.Brokers[id].Dirs {
			if d := (disk{dir}); d.Tone() == "warn" {
				all = append(all, finding{Tone: "warn", Detail: d.Path, Remedy: freeSpace,
					Summary: fmt.Sprintf("A disk of broker %d is %d%% full", id, d.Percent()),
					Link:    web.Path("nodes", id), LinkText: "Show node"})
			}
		}
	}
	return all
}

const unhealthyTopics = "/topics?unhealthy=on&internal=on"
