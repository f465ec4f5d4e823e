package logdirs

import (
	"time"

	"odradek/controller"
	"odradek/controller/healer"
	"odradek/core/kafka"
	"odradek/core/protocol/healing/healingconfig"
	"odradek/core/task"
)

// UsageLoop reports the broker's sizes to the healer, at each interval and to each new controller.
// It runs on shard 0.
func (m *Manager) UsageLoop(t *task.Task) {
	var reportedAt kafka.Instant
	reportedIn := kafka.NoLeaderEpoch
	for !m.Stopping {
		settings := healer.SettingsOf(controller.ViewOf(m.Context))
		epoch := m.Image.Provenance().LeaderEpoch
		isDue := epoch != reportedIn || t.Now().Since(reportedAt) >= settings.Interval
		if isDue && settings.Mode != healingconfig.Off {
			reportedAt, reportedIn = t.Now(), epoch
			m.reportUsage(t)
		}
		t.Sleep(min(settings.Interval, time.Second))
	}
}

func (m *Manager) reportUsage(t *task.Task) {
	parts := make([]healer.UsageReport, m.World.Shards.Count())
	for shard := range parts {
		if m.store.IsShardBlocked(shard) {
			return // its replicas would appear empty
		}
	}
	report := &healer.UsageReport{Dirs: m.describeSpace()}
	m.shards.OnAll(t, "report usage", func(t *task.Task, owner *Manager) {
		part := &parts[owner.Index()]
		part.Dirs = report.Dirs
		owner.addReplicas(t, part)
	})
	for i := range parts {
		report.Replicas = append(report.Replicas, parts[i].Replicas...)
		report.Manual = append(report.Manual, parts[i].Manual...)
	}
	// Last, so that a log which is deleted meanwhile counts twice rather than as another file.
	for i, bytes := range m.removingBytes(t) {
		if at := report.IndexOf(m.store.Dirs[i].ID); at >= 0 {
			report.Dirs[at].RemovingBytes = bytes
		}
	}
	if !m.Stopping {
		m.cluster.ReportUsage(t, report)
	}
}

func (m *Manager) describeSpace() (dirs []healer.DirUsage) {
	for _, d := range m.store.Dirs {
		if d.Failed() != nil {
			continue
		}
		dir := healer.DirUsage{ID: d.ID, Path: d.Path}
		if !d.IsStalled() { // Space could hang
			free, total := d.Disk.Space()
			total -= d.ReservedBytes()
			dir.TotalBytes = min(max(total, 0), healer.UsageBytesMax)
			dir.UsedBytes = min(max(total-free, 0), dir.TotalBytes)
		}
		dirs = append(dirs, dir)
	}
	return dirs
}

// removingBytes returns the size of the deleted logs in each of Store.Dirs. It skips blocked
// shards.
func (m *Manager) removingBytes(t *task.Task) []int64 {
	sizes := make([]int64, len(m.store.Dirs))
	for shard := range m.World.Shards.Count() {
		if m.store.IsShardBlocked(shard) {
			continue
		}
		m.shards.On(t, shard, "count deleted logs", func(_ *task.Task, other *Manager) {
			for i, d := range other.store.Dirs {
				if d.Logs != nil {
					sizes[i] += d.Logs.RemovingBytes()
				}
			}
		})
	}
	return sizes
}

// addReplicas adds the shard's replicas to a report that has the directories.
func (m *Manager) addReplicas(t *task.Task, report *healer.UsageReport) {
	for _, h := range m.partitions.All() {
		t.Pace(1)
		dir := report.IndexOf(h.Dir.ID)
		if h.Retired || dir < 0 {
			continue
		}
		entry := healer.ReplicaUsage{Partition: h.Partition, Dir: int32(dir), Bytes: h.Log.SizeBytes()}
		if mv, found := m.moves.Get(h.Partition); found && mv.hosted == h {
			entry.FutureBytes, _ = mv.Progress()
		}
		if entry.Bytes > 0 {
			report.Replicas = append(report.Replicas, entry)
		}
	}
	m.dropPinned()
	for id := range m.manual.Entries() {
		report.Manual = append(report.Manual, id)
	}
}
