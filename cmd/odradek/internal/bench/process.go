package bench

import (
	"fmt"
	"os"
	"runtime"
	"strconv"
	"strings"
	"time"

	"odradek/cmd/odradek/internal/clierr"
)

// usage is the resource usage of a local process.
type usage struct {
	// memory is the anonymous resident memory in bytes, which excludes mapped files and the page
	// cache.
	memory int64
	// cpu is the CPU time since the process started.
	cpu time.Duration
}

// usageOf reads the usage of a process from /proc.
func usageOf(pid int) (u usage, err error) {
	if runtime.GOOS != "linux" {
		return u, clierr.Usagef("--pid requires Linux")
	}
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return u, clierr.File(err)
	}
	_, rest, found := strings.Cut(string(status), "\nRssAnon:")
	line, _, _ := strings.Cut(rest, " kB")
	kilobytes, err := strconv.ParseInt(strings.TrimSpace(line), 10, 64)
	if !found || err != nil {
		return u, fmt.Errorf("process %d reports no memory usage; it may have exited",
			pid)
	}
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return u, clierr.File(err)
	}
	ticks, err := ticksOf(string(stat))
	// Linux reports CPU time to user space in ticks of 10 ms.
	return usage{kilobytes << 10, time.Duration(ticks) * 10 * time.Millisecond}, err
}

// ticksOf returns the sum of utime and stime, fields 14 and 15 of /proc/PID/stat. Field 2 is a name
// in parentheses that can contain any character.
func ticksOf(stat string) (int64, error) {
	fields := strings.Fields(stat[strings.LastIndex(stat, ")")+1:])
	const utime, stime = 14 - 3, 15 - 3
	if len(fields) <= stime {
		return 0, fmt.Errorf("cannot parse /proc/PID/stat: %q", stat)
	}
	user, err := strconv.ParseInt(fields[utime], 10, 64)
	if err != nil {
		return 0, err
	}
	system, err := strconv.ParseInt(fields[stime], 10, 64)
	return user + system, err
}
