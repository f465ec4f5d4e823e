package controller

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
)

// The metadata records each broker's online log directories and each replica's directory. A replica
// whose directory is not online is offline. It is never elected, and it leaves the ISR and the ELR
// unless it is the last replica with all committed records. Source: KIP-858, KIP-1066.
const (
	// LogDirsFeature is registered by a broker with several log directories. It is never finalized.
	LogDirsFeature = OwnFeaturePrefix + "log.dirs"
	// The metadata.version levels with directory IDs (3.7-IV2) and cordoned directories (4.3-IV0).
	directoriesFrom, cordonsFrom = 17, 30
)

// TracksDirectories reports whether the metadata records the log directory of each replica.
func TracksDirectories(img *image.Image) bool {
	level, _ := img.Feature(MetadataVersionFeature)
	return level >= directoriesFrom
}

// defaultDirectory returns the directory of a new replica on a broker, which may be nil.
func defaultDirectory(b *image.Broker) record.UUID {
	switch {
	case b == nil || len(b.LogDirs) == 0:
		return record.UUID{}
	case len(b.LogDirs) == 1:
		return b.LogDirs[0]
	}
	return record.UnassignedDirectory()
}

// isSingleDir reports whether features are those of an Odradek broker with one log directory. Such
// a broker has no offline replicas.
func isSingleDir(features []record.Feature) bool {
	return rangeOf(features, LogDirsFeature).Max == 0 && slices.ContainsFunc(features,
		func(f record.Feature) bool { return strings.HasPrefix(f.Name, OwnFeaturePrefix) })
}

func directoryIDs(raw [][16]byte) []record.UUID {
	ids := make([]record.UUID, len(raw))
	for i := range raw {
		ids[i] = raw[i]
	}
	return ids
}

// hasAnyDir reports whether a broker, which may be nil, is registered with one of dirs.
func hasAnyDir(b *image.Broker, dirs []record.UUID) bool {
	return b != nil && slices.ContainsFunc(dirs,
		func(dir record.UUID) bool { return slices.Contains(b.LogDirs, dir) })
}

// registerDirs returns the partition changes for a broker that registers without some directories
// that held its replicas. If the broker's only disk was replaced, the replicas move to the new
// directory. Otherwise they go offline until the broker sends AssignReplicasToDirs for them,
// because recreating the replicas of a failed disk could fill the remaining disks.
func (v View) registerDirs(r *record.RegisterBrokerRecord) []record.Record {
	replaced := !hasAnyDir(v.Image.Broker(r.BrokerID), r.LogDirs)
	if len(r.LogDirs) == 1 && (replaced || isSingleDir(r.Features)) {
		return v.moveDirectories(r.BrokerID, r.LogDirs)
	}
	return v.excludeOffline(&image.Broker{ID: r.BrokerID, LogDirs: r.LogDirs})
}

// excludeOffline returns the changes that remove a broker's offline replicas from leadership, the
// ISR and the ELR.
func (v View) excludeOffline(b *image.Broker) (records []record.Record) {
	for topic := range v.Image.Topics() {
		for p, old := range topic.Partitions() {
			if !isCandidate(old, b.ID) || b.HasOnlineDir(old.Directory(b.ID)) {
				continue
			}
			c := v.changeOf(topic.ID, kafka.Partition(p), old)
			c.gone, c.unclean = b.ID, v.unclean(topic)
			c.disqualify(b.ID)
			if change := c.record(); change != nil {
				records = append(records, change)
			}
		}
	}
	return records
}

// changedDirs returns the record that applies the offline and cordoned directories reported in a
// heartbeat, or nil if nothing has changed. If all directories are offline, the record's LogDirs is
// empty but not nil.
func changedDirs(img *image.Image,
	q *kmsg.BrokerHeartbeatRequest) *record.BrokerRegistrationChangeRecord {
	b := img.Broker(kafka.BrokerID(q.BrokerID))
	if b == nil || b.Epoch != kafka.BrokerEpoch(q.BrokerEpoch) {
		return nil
	}
	var online, cordoned []record.UUID
	if offline := directoryIDs(q.OfflineLogDirs); hasAnyDir(b, offline) {
		online = slices.DeleteFunc(slices.Clone(b.LogDirs),
			func(dir record.UUID) bool { return slices.Contains(offline, dir) })
	}
	if q.CordonedLogDirs != nil && TracksCordons(img) {
		reported := slices.DeleteFunc(append([]record.UUID{}, b.LogDirs...),
			func(dir record.UUID) bool { return !slices.Contains(q.CordonedLogDirs, [16]byte(dir)) })
		if !slices.Equal(reported, b.CordonedLogDirs) {
			cordoned = reported
		}
	}
	if online == nil && cordoned == nil {
		return nil
	}
	return &record.BrokerRegistrationChangeRecord{BrokerID: b.ID, BrokerEpoch: b.Epoch,
		LogDirs: online, CordonedLogDirs: cordoned}
}

// heartbeatWithDirs applies the offline and cordoned directories that a heartbeat reports, and then
// calls Heartbeat.
func (v View) heartbeatWithDirs(s *Sessions, now kafka.Instant, q *kmsg.BrokerHeartbeatRequest) (
	[]record.Record, *kmsg.BrokerHeartbeatResponse) {
	change := changedDirs(v.Image, q)
	if change == nil {
		return v.Heartbeat(s, now, q)
	}
	// In the record, an empty LogDirs means unchanged, so it cannot remove the last directory. Fence
	// the broker instead.
	if change.LogDirs != nil && len(change.LogDirs) == 0 {
		fenced := *q
		fenced.WantFence = true
		return v.Heartbeat(s, now, &fenced)
	}
	// The change to the broker's registration comes last. If only a prefix of the records is
	// committed, the directory still appears online, so the next heartbeat produces the remaining
	// records.
	records := append(v.excludeOffline(&image.Broker{ID: change.BrokerID, LogDirs: change.LogDirs}),
		change)
	next := v.with(records)
	next.Next += kafka.Offset(len(records))
	rest, response := next.Heartbeat(s, now, q)
	return append(records, rest...), response
}

// directory returns a replica's log directory after the change.
func (c *partitionChange) directory(id kafka.BrokerID) record.UUID {
	if at := slices.Index(c.replicas, id); at >= 0 && at < len(c.directories) {
		return c.directories[at]
	}
	return c.old.Directory(id)
}

// addsOffline reports whether the change adds a replica in an offline directory to the ISR.
func (c *partitionChange) addsOffline() bool {
	return slices.ContainsFunc(c.isr, func(id kafka.BrokerID) bool {
		b := c.view.Image.Broker(id)
		return b != nil && !slices.Contains(c.old.ISR, id) && IsOffline(b, c.directory(id))
	})
}

// IsOffline reports whether a broker's replicas in a directory are barred from joining an ISR.
func IsOffline(b *image.Broker, dir record.UUID) bool {
	return !b.HasOnlineDir(dir) && !isSingleDir(b.Features)
}
