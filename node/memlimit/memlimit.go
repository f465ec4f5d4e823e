package memlimit

import (
	"io/fs"
	"os"
	"path"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// unlimited is the threshold from which a value means no limit. Both cgroup v1 and the Go runtime
// use values near MaxInt64 for that.
const unlimited = 1 << 60

// Limit is a memory limit. The zero value means none.
type Limit struct {
	Bytes int64
	// Source is GOMEMLIMIT or the path of a cgroup file.
	Source string
}

// Detect returns the process's memory limit. It caches the first result, so that a Go memory limit
// that the caller derives from it does not change later results.
func Detect() Limit { return detectOnce() }

var detectOnce = sync.OnceValue(func() Limit {
	return detect(os.DirFS("/"), debug.SetMemoryLimit(-1))
})

func detect(root fs.FS, goLimit int64) (limit Limit) {
	limit.lower(goLimit, "GOMEMLIMIT")
	mounts := read(root, "/proc/self/mountinfo")
	for line := range strings.Lines(read(root, "/proc/self/cgroup")) {
		// ID:CONTROLLERS:PATH, with no controllers in v2. Source: cgroups(7).
		fields := strings.SplitN(strings.TrimSuffix(line, "\n"), ":", 3)
		switch {
		case len(fields) < 3:
		case fields[1] == "":
			for _, dir := range directories(mounts, "cgroup2", fields[2]) {
				limit.lowerToFile(root, dir+"/memory.max", "")
				limit.lowerToFile(root, dir+"/memory.high", "")
			}
		case listsMemory(fields[1]):
			for _, dir := range directories(mounts, "cgroup", fields[2]) {
				limit.lowerToFile(root, dir+"/memory.limit_in_bytes", "")
				// The hierarchical limit also covers ancestor cgroups, which a container may not have mounted.
				limit.lowerToFile(root, dir+"/memory.stat", "hierarchical_memory_limit ")
			}
		}
	}
	return limit
}

// directories returns the mounted directories of a cgroup and its ancestors. A line of mounts is:
//
//	ID PARENT DEVICE ROOT MOUNTPOINT OPTIONS [TAGS...] - TYPE SOURCE OPTIONS
func directories(mounts, fileSystem, cgroup string) (dirs []string) {
	if slices.Contains(strings.Split(cgroup, "/"), "..") {
		return nil // outside this cgroup namespace
	}
	unescape := strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`).Replace
	for line := range strings.Lines(mounts) {
		before, after, _ := strings.Cut(line, " - ")
		mount, kind := strings.Fields(before), strings.Fields(after)
		if len(mount) < 5 || len(kind) < 2 || kind[0] != fileSystem ||
			fileSystem == "cgroup" && !listsMemory(kind[len(kind)-1]) {
			continue
		}
		below, ok := strings.CutPrefix(cgroup+"/", strings.TrimSuffix(unescape(mount[3]), "/")+"/")
		if !ok {
			continue
		}
		dir := unescape(mount[4])
		dirs = append(dirs, dir)
		for name := range strings.FieldsFuncSeq(below, func(r rune) bool { return r == '/' }) {
			dir = path.Join(dir, name)
			dirs = append(dirs, dir)
		}
	}
	return dirs
}

func listsMemory(list string) bool { return slices.Contains(strings.Split(list, ","), "memory") }

// lowerToFile reads the number that follows label in file, and lowers the limit to it if it is
// smaller.
func (l *Limit) lowerToFile(root fs.FS, file, label string) {
	_, rest, _ := strings.Cut(read(root, file), label)
	value, _, _ := strings.Cut(rest, "\n")
	if bytes, err := strconv.ParseInt(value, 10, 64); err == nil { // "max" is no limit
		l.lower(bytes, file)
	}
}

func (l *Limit) lower(bytes int64, source string) {
	if 0 < bytes && bytes < unlimited && (l.Bytes == 0 || bytes < l.Bytes) {
		*l = Limit{bytes, source}
	}
}

func read(root fs.FS, file string) string {
	data, _ := fs.ReadFile(root, strings.TrimPrefix(file, "/")) // empty means no limit
	return string(data)
}
