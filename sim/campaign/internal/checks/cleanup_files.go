package checks

import (
	"path"
	"slices"
	"strconv"
	"strings"

	"odradek/broker"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/internal/testing/exempt"
	"odradek/sim"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/disk"
	"odradek/sim/internal/disturbance"
)

// offsetDigits is the length of the offset with which the names of a log's files begin.
const offsetDigits = 20

var (
	// Exemption from CL-Files: A throttled cleaner may keep its output for longer than a run waits.
	throttledCleaner = exempt.New("throttled-cleaner")
	// Exemption from CL-Files: After an I/O error, the output of an interrupted compaction may remain
	// until the next startup.
	failedRemoval = exempt.New("failed-removal")
	// Exemption from CL-Files: The directory of a removed replica may remain if a lost write has
	// destroyed its topic ID.
	unidentifiedDirectory = exempt.New("unidentified-directory")
)

// surveyDisks inspects the metadata directory and the log directories that are online.
func (s *survey) surveyDisks() {
	dirs := s.LogDirs
	if !slices.ContainsFunc(dirs, func(d sim.LogDir) bool { return d.Disk == s.Disk() }) {
		dirs = append([]sim.LogDir{{Disk: s.Disk()}}, dirs...)
	}
	for _, d := range dirs {
		if slices.ContainsFunc(s.shards,
			func(shard *broker.Shard) bool { return slices.Contains(shard.FailedLogDirs(), d.Path) }) {
			continue
		}
		for _, name := range d.Disk.Names("") {
			s.surveyEntry(d.Disk, name)
		}
		for _, name := range d.Disk.OpenDeleted() {
			if !harness.IsCacheFile(name) { // bounded, and kept for longer than a survey waits
				s.addFile(ruleResources, "a descriptor of the deleted file", name)
			}
		}
	}
}

// surveyEntry inspects a file or directory at the top of a log directory. Strays are kept for the
// operator.
//
// Limit of CL-Files: Strays, offline logs and failed log directories are not inspected. The
// temporary copy of a node file and the producer snapshot of the last clean shutdown are kept. A
// run does not wait for file.delete.delay.ms, so only T-Expires detects a removal that never
// finishes.
func (s *survey) surveyEntry(d *disk.Disk, name string) {
	topic, partition, isLog := parseLogDir(name)
	switch {
	case name == "journal":
		s.surveyJournal(d)
	case strings.HasSuffix(name, "-delete"), strings.HasSuffix(name, "-future"):
		s.addFile(ruleFiles, "the directory", name)
	case topic == kafka.MetadataTopic:
		s.surveyMetadataLog(d, name)
	case !isLog || d.Names(name) == nil:
	case !s.isAssigned(topic, partition):
		s.addFile(ruleFiles, "the directory of the removed replica", name)
		s.allow(&unidentifiedDirectory, slices.ContainsFunc(d.BadBlocks(), func(b disk.BadBlock) bool {
			return strings.HasPrefix(b.Name, name+"/partition.metadata")
		}))
	default:
		// An offline log is kept as it is, for repair.
		if r := s.Replica(topic, partition); r != nil && r.Log.Failed() == nil {
			s.surveyLog(d, name, r.Log.LocalStartOffset())
			s.surveyRetention(d, r)
		}
	}
}

// parseLogDir splits the name of a partition's directory.
func parseLogDir(name string) (topic string, partition kafka.Partition, ok bool) {
	at := strings.LastIndexByte(name, '-')
	n, err := strconv.ParseInt(name[at+1:], 10, 32)
	if at <= 0 || err != nil {
		return "", 0, false
	}
	return name[:at], kafka.Partition(n), true
}

func (s *survey) isAssigned(name string, partition kafka.Partition) bool {
	topic := s.image.Topic(name)
	return topic != nil && topic.Partition(partition) != nil &&
		(s.Run.Shape.Nodes < 2 || slices.Contains(topic.Partition(partition).Replicas, s.ID))
}

// surveyJournal finds the journal files of shards that no longer exist.
func (s *survey) surveyJournal(d *disk.Disk) {
	for _, name := range d.Names("journal") {
		prefix, _, _ := strings.Cut(name, "-")
		if shard, err := strconv.Atoi(prefix); err == nil && shard >= len(s.shards) {
			s.addFile(ruleFiles, "the journal file of a former shard", "journal/"+name)
		}
	}
}

// surveyLog finds the files that are not part of a log that begins at start.
func (s *survey) surveyLog(d *disk.Disk, dir string, start kafka.Offset) {
	names := d.Names(dir)
	live := liveSegments(names, start)
	spareSnapshots := 0
	for _, name := range names {
		base, numbered := offsetOf(name)
		if !numbered {
			continue
		}
		_, isLive := slices.BinarySearch(live, base)
		switch path.Ext(name) {
		case ".log", ".index", ".timeindex", ".txnindex":
			if !isLive && s.checksRetention() {
				s.addFile(ruleFiles, "the file of a deleted segment", dir+"/"+name)
			}
		case ".snapshot":
			// The producer snapshot of the last clean shutdown belongs to no segment.
			if !isLive && s.checksRetention() {
				if spareSnapshots++; spareSnapshots > 1 {
					s.addFile(ruleFiles, "more than one producer snapshot without a segment:", dir+"/"+name)
				}
			}
		case ".cleaned":
			s.addFile(ruleFiles, "the temporary file", dir+"/"+name)
			s.allow(&failedRemoval, s.Had(disturbance.DiskError, s.Booted()))
			s.allow(&throttledCleaner, s.Run.Shape.IsShort(config.CleanerIOBytesPerSecond))
		case ".tmp", ".part", ".swap", ".deleted":
			s.addFile(ruleFiles, "the temporary file", dir+"/"+name)
		}
	}
}

// liveSegments returns the base offsets of the segments, from the one that contains start.
func liveSegments(names []string, start kafka.Offset) []kafka.Offset {
	bases := offsetsOf(names, ".log")
	for len(bases) > 1 && bases[1] <= start {
		bases = bases[1:]
	}
	return bases
}

func offsetsOf(names []string, suffix string) (offsets []kafka.Offset) {
	for _, name := range names {
		if offset, ok := offsetOf(name); ok && strings.HasSuffix(name, suffix) {
			offsets = append(offsets, offset)
		}
	}
	return offsets
}

func offsetOf(name string) (kafka.Offset, bool) {
	if len(name) <= offsetDigits || name[0] != '0' {
		return 0, false
	}
	offset, err := strconv.ParseInt(name[:offsetDigits], 10, 64)
	return kafka.Offset(offset), err == nil
}

// addFile adds a file or directory. Its removal is scheduled if a task is about to remove the
// directory or its old segments.
func (s *survey) addFile(rule, what, name string) {
	s.add(rule, "%s %s", what, name)
	dir, _, _ := strings.Cut(name, "/")
	s.found[len(s.found)-1].scheduled = slices.ContainsFunc(s.stories(), func(story string) bool {
		return strings.Contains(story, ": remove "+dir) ||
			strings.Contains(story, ": remove old segments of "+dir+",")
	})
}
