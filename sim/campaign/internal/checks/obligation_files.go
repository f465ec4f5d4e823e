package checks

import (
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"odradek/broker"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/sim"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/disk"
	"odradek/sim/exempt"
	"odradek/sim/internal/disturbance"
)

// offsetDigits is the length of the offset with which the names of a log's files begin.
const offsetDigits = 20

var (
	// Exemption from CL-Files: After an I/O error, the output of an interrupted compaction may remain
	// until the next startup.
	failedRemoval = exempt.New("failed-removal")
	// Exemption from CL-Files: The directory of a removed replica may remain if a lost write has
	// destroyed its topic ID.
	unidentifiedDirectory = exempt.New("unidentified-directory")
)

// deleteDelayDefault is the default of file.delete.delay.ms.
const deleteDelayDefault = time.Minute

// findFiles inspects the metadata directory and the log directories that are online.
func findFiles(s *survey, n *surveyedNode) {
	if !n.isServing() {
		return
	}
	dirs := n.LogDirs
	if !slices.ContainsFunc(dirs, func(d sim.LogDir) bool { return d.Disk == n.Disk() }) {
		dirs = append([]sim.LogDir{{Disk: n.Disk()}}, dirs...)
	}
	for _, d := range dirs {
		if slices.ContainsFunc(n.Shards(),
			func(shard *broker.Shard) bool { return slices.Contains(shard.FailedLogDirs(), d.Path) }) {
			continue
		}
		for _, name := range d.Disk.Names("") {
			s.findEntry(n, d.Disk, name)
		}
		for _, name := range d.Disk.OpenDeleted() {
			if !harness.IsCacheFile(name) { // these are bounded, and kept until they are evicted
				dir, _, _ := strings.Cut(name, "/")
				s.oweFile(n, n.deleteDelay(dir), "a descriptor of the deleted file", name)
			}
		}
	}
}

// oweFile reports a file or directory. Its removal may have to wait for the end of an earlier one,
// and a compaction of its log may restart the delay.
func (s *survey) oweFile(n *surveyedNode, delay time.Duration, what, name string) *debt {
	dir, _, _ := strings.Cut(name, "/")
	topic, partition, _ := parseLogDir(dir)
	if r := n.Replica(topic, partition); r != nil && r.Log.CompactedEndOffset() > 0 {
		name += fmt.Sprint(", in a log that is compacted up to offset ", r.Log.CompactedEndOffset())
	}
	return s.owe(n, 2*delay, s.together(n), "keeps %s %s", what, name)
}

// shortenedNameMin is below the length of any topic name that a directory name has shortened.
const shortenedNameMin = 200

// deleteDelay returns the longest file.delete.delay.ms that a log directory may have had in this
// process.
func (n *surveyedNode) deleteDelay(dir string) time.Duration {
	if slices.Contains(n.deletedInStartup, dir) || dir == metadataDir {
		return deleteDelayDefault
	}
	if strings.HasSuffix(dir, "-delete") || strings.HasSuffix(dir, "-future") {
		dir = dir[:max(0, strings.LastIndexByte(dir, '.'))]
	}
	topic, _, _ := parseLogDir(dir)
	if n.view.Image.Topic(topic) == nil {
		// The directory of a removed replica has only the start of a long topic name.
		for whole := range n.view.Image.Topics() {
			if len(topic) > shortenedNameMin && strings.HasPrefix(whole.Name, topic) {
				topic = whole.Name
			}
		}
	}
	return timerOf(max(n.deleteDelays[""], n.deleteDelays[topic]))
}

// noteDeleteDelays records the current delays, which may change between two surveys.
func (n *surveyedNode) noteDeleteDelays() {
	n.deleteDelays[""] = max(n.deleteDelays[""], n.number("log.segment.delete.delay.ms"))
	for resource, settings := range n.view.Image.Configs() {
		if text, ok := settings.Get(config.FileDeleteDelayMs); ok {
			delay, _ := strconv.ParseInt(strings.TrimSpace(text), 10, 64) // it is valid
			n.deleteDelays[resource.Name] = max(n.deleteDelays[resource.Name], delay)
		}
	}
}

// noteStartup records the directories in which a startup has begun a removal. It uses the default
// delay, because the logs do not have their settings yet.
func (n *surveyedNode) noteStartup() {
	for _, story := range n.Stories() { // each is "SHARD: NAME, for TIME, STATE"
		if _, rest, removes := strings.Cut(story, ": remove "); removes {
			dir, _, _ := strings.Cut(strings.TrimPrefix(rest, "old segments of "), ",")
			n.deletedInStartup = append(n.deletedInStartup, dir)
		}
	}
}

// findEntry inspects a file or directory at the top of a log directory.
//
// Limit of CL-Files: Strays, offline logs and failed log directories are not inspected. The
// temporary copy of a node file and the producer snapshot of the last clean shutdown are kept.
func (s *survey) findEntry(n *surveyedNode, d *disk.Disk, name string) {
	topic, partition, isLog := parseLogDir(name)
	switch {
	case name == "journal":
		for _, file := range d.Names(name) {
			prefix, _, _ := strings.Cut(file, "-")
			if shard, err := strconv.Atoi(prefix); err == nil && shard >= len(n.Shards()) {
				s.oweFile(n, 0, "the journal file of a former shard", "journal/"+file)
			}
		}
	case strings.Contains(name, ".move") && s.run.HealthySince == 0:
		// A move may be throttled. D-MoveCompletes has waited for it once the run is healthy.
	case strings.HasSuffix(name, "-delete"), strings.HasSuffix(name, "-future"):
		s.oweFile(n, n.deleteDelay(name), "the directory", name)
	case !isLog || topic == kafka.MetadataTopic:
	case !n.isAssigned(topic, partition):
		if d.Names(name) != nil {
			s.oweFile(n, n.deleteDelay(name), "the directory of the removed replica", name).
				allow(&unidentifiedDirectory, slices.ContainsFunc(d.BadBlocks(), func(b disk.BadBlock) bool {
					return strings.HasPrefix(b.Name, name+"/partition.metadata")
				}))
		}
	default:
		// An offline log is kept as it is, for repair.
		if r := n.Replica(topic, partition); r != nil && r.Log.Failed() == nil {
			s.findLogFiles(n, d, name, r.Log.LocalStartOffset())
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

func (n *surveyedNode) isAssigned(name string, partition kafka.Partition) bool {
	topic := n.view.Image.Topic(name)
	return topic != nil && topic.Partition(partition) != nil &&
		(n.Run.Shape.Nodes < 2 || slices.Contains(topic.Partition(partition).Replicas, n.ID))
}

// listingInterval is the time between two listings of a directory without leftovers.
const listingInterval = 3 * time.Second

// findLogFiles finds the files that are not part of a log that begins at start.
func (s *survey) findLogFiles(n *surveyedNode, d *disk.Disk, dir string, start kafka.Offset) {
	if s.now < n.nextListing[dir] && !s.listsAll {
		return
	}
	n.nextListing[dir] = s.now.Plus(listingInterval)
	owe := func(what, name string) *debt {
		n.nextListing[dir] = s.now
		// Only a retention check drops a segment whose records were deleted while it was active.
		delay := n.deleteDelay(dir) + n.duration(config.RetentionCheckMs)/2
		return s.oweFile(n, delay, what, dir+"/"+name)
	}
	names := d.Names(dir)
	live := liveSegments(names, start)
	var spare []string
	for _, name := range names {
		base, numbered := offsetOf(name)
		if !numbered {
			continue
		}
		_, isLive := slices.BinarySearch(live, base)
		switch path.Ext(name) {
		case ".log", ".index", ".timeindex", ".txnindex":
			if !isLive {
				owe("the file of a deleted segment", name)
			}
		case ".snapshot":
			// The producer snapshot of the last clean shutdown belongs to no segment.
			if !isLive {
				spare = append(spare, name)
			}
		case ".cleaned":
			output := owe("the temporary file", name)
			output.timer = max(output.timer, s.cleaningTime(n))
			output.allow(&failedRemoval, n.Had(disturbance.DiskError, n.Booted()))
		case ".tmp", ".part", ".swap", ".deleted":
			owe("the temporary file", name)
		}
	}
	if len(spare) > 1 {
		owe("several producer snapshots without a segment, such as", spare[0])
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
