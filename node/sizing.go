package node

import (
	"cmp"
	"fmt"
	"runtime"
	"slices"
	"syscall"

	"odradek/core/base/budget"
	"odradek/core/base/units"
	"odradek/core/metadata/config"
	"odradek/diskio"
	"odradek/node/nodeopts"
)

const (
	// journalDescriptors covers 8 files with 2 descriptors each, an io_uring and the shard's poller.
	journalDescriptors = 20
	// journalDescriptorsMin is what a journal needs in order to open.
	journalDescriptorsMin = 4
)

// host describes the resources that decide how many shards a node can run.
type host struct {
	cpus int
	// memoryBytes is 0 without a limit.
	memoryBytes int64
	fileLimit   int
	volumes     []hostVolume
}

// hostVolume is a file system with directories of the node.
type hostVolume struct {
	paths  []string
	device uint64
	// bytes is 0 if the size is unknown.
	bytes int64
	// dataDirs counts the paths that are in log.dirs. Each has a journal per shard. A directory with
	// only the metadata log has one journal.
	dataDirs int
}

func (v hostVolume) journals(shards int) int {
	return v.dataDirs*shards + len(v.paths) - v.dataDirs
}

// isSmallFor reports whether the journals of partitions get files of less than the full size.
func (v hostVolume) isSmallFor(shards int) bool {
	wanted := int64(v.journals(shards)) * budget.VolumeBytesPerJournal
	return v.dataDirs > 0 && v.bytes > 0 && v.bytes < wanted
}

// inspectHost returns the resources of a node. Its directories need not exist.
func inspectHost(node *config.Node, memoryBytes int64) (host, error) {
	const unlimited = 1 << 30 // stands in for RLIM_INFINITY
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		return host{}, fmt.Errorf("read the open file limit: %w", err)
	}
	h := host{
		cpus:        runtime.GOMAXPROCS(0), // unlike NumCPU, this reflects a container's CPU quota
		memoryBytes: memoryBytes,
		fileLimit:   int(min(limit.Cur, unlimited)),
	}
	for _, path := range node.Directories() {
		usage, device := diskio.VolumeUsageAt(path)
		at := slices.IndexFunc(h.volumes, func(v hostVolume) bool { return v.device == device })
		if at < 0 {
			at = len(h.volumes)
			h.volumes = append(h.volumes, hostVolume{device: device, bytes: usage.Total})
		}
		v := &h.volumes[at]
		v.paths = append(v.paths, path)
		if slices.Contains(node.LogDirs, path) {
			v.dataDirs++
		}
	}
	return h, nil
}

func (h host) journals(shards int) (total int) {
	for _, v := range h.volumes {
		total += v.journals(shards)
	}
	return total
}

// defaultShards returns the number of shards if the setting is 0.
func (h host) defaultShards() int {
	shards := h.cpus
	for shards > 1 && !h.suits(shards) {
		shards--
	}
	return shards
}

// suits reports whether each of that many shards has the resources for its full speed.
func (h host) suits(shards int) bool {
	if h.memoryBytes > 0 && h.memoryBytes < int64(shards)*shardMemoryBytes {
		return false
	}
	for _, v := range h.volumes {
		if v.isSmallFor(shards) {
			return false
		}
	}
	return h.journals(shards)*journalDescriptors <= h.fileLimit/4
}

// check returns an error if that many shards cannot work, however long startup waits.
func (h host) check(shards int) error {
	var remedy string
	if shards > h.defaultShards() {
		remedy = fmt.Sprintf("set %s=%d, or ", config.Shards, h.defaultShards())
	}
	for _, v := range h.volumes {
		needed := 2 * int64(v.journals(shards)) * budget.JournalBytesMin
		if v.bytes > 0 && v.bytes < needed {
			return nodeopts.Configf("the volume of %s has %s, which is too small for %s: %suse a volume "+
				"of at least %s", v.paths[0], units.ByteSize(v.bytes), units.Plural(int64(shards), "shard"),
				remedy, units.ByteSize(needed))
		}
	}
	if h.journals(shards)*journalDescriptorsMin > h.fileLimit {
		return nodeopts.Configf("the limit of %d open files is too low for %s: %sraise it to %d "+
			"(ulimit -n, LimitNOFILE)", h.fileLimit, units.Plural(int64(shards), "shard"), remedy,
			4*h.journals(shards)*journalDescriptors)
	}
	return nil
}

// journalsOf returns the number of journals in one of the node's directories, and the size of their
// files.
func (r *runner) journalsOf(path string) (count int, fileBytes int64) {
	count = 1
	if slices.Contains(r.node.LogDirs, path) {
		count = r.node.Shards
	}
	for _, v := range r.host.volumes {
		if slices.Contains(v.paths, path) {
			fileBytes, _ = budget.JournalSize(v.bytes, v.journals(r.node.Shards))
		}
	}
	return count, cmp.Or(r.options.JournalFileBytes, fileBytes)
}

// logSmallVolumes logs the volumes that lower the maximum size of a batch.
func (r *runner) logSmallVolumes() {
	for _, v := range r.host.volumes {
		if v.isSmallFor(r.node.Shards) {
			_, fileBytes := r.journalsOf(v.paths[0])
			r.events().Info("sizing the journal for a small volume", "directory", v.paths[0],
				"volume_bytes", v.bytes, "shards", r.node.Shards, "max_batch_bytes", fileBytes/2)
		}
	}
}

// descriptorLimits divides the process's open file limit. Files may use three quarters of it: half
// of the limit is for the journals and the segment cache, and a quarter for files that are open
// only temporarily. Connections are sure of most of the remaining quarter, and may also have what
// the files do not use.
type descriptorLimits struct {
	files, segments, connections int
	// kept is the part of files that is never spare, so that more files can open at any time.
	kept int
}

func (h host) descriptorLimits(shards int) descriptorLimits {
	const other = 256 // listening sockets, connections to other nodes and directories being synced
	quarter := h.fileLimit / 4
	journals := h.journals(shards) * journalDescriptors
	return descriptorLimits{
		files:       3 * quarter,
		segments:    max(2*quarter-journals, quarter/2),
		connections: max(quarter-other, quarter/2),
		kept:        journals + quarter/4,
	}
}

// spare returns the descriptors that connections may take from the files, of which open are in use.
// The broker closes connections when this falls.
func (l descriptorLimits) spare(open int) int { return max(l.files-l.kept-open, 0) }

// fileLimitFor returns the open file limit for a shard that writes to more partitions than it now
// keeps files open. It allows two files per partition, because indexes and consumers need some too.
func (h host) fileLimitFor(partitions, files int) int {
	return int(2 * int64(h.fileLimit) * int64(partitions) / int64(files))
}
