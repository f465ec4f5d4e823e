package bench

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"odradek/cmd/odradek/internal/clierr"
)

// usage is what a process of this machine takes.
type usage struct {
	// memory is what it has for itself now: neither files that it maps nor the page cache.
	memory int64
	// processor is how long it has computed since it began.
	processor time.Duration
}

// usageOf reads what Linux says of a process.
func usageOf(pid int) (u usage, err error) {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return u, clierr.File(err)
	}
	_, rest, found := strings.Cut(string(status), "\nRssAnon:")
	line, _, _ := strings.Cut(rest, " kB")
	kilobytes, err := strconv.ParseInt(strings.TrimSpace(line), 10, 64)
	if !found || err != nil {
		return u, fmt.Errorf("process %d has no memory", pid) // it has ended
	}
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return u, clierr.File(err)
	}
	ticks, err := ticksOf(string(stat))
	// A tick is a hundredth of a second in every Linux that a program gets to see.
	return usage{kilobytes << 10, time.Duration(ticks) * 10 * time.Millisecond}, err
}

// ticksOf finds utime and stime, the 14th and 15th field of /proc/PID/stat, of which the
// second is a name in parentheses that may have anything in it.
func ticksOf(stat string) (int64, error) {
	fields := strings.Fields(stat[strings.LastIndex(stat, ")")+1:])
	const utime, stime = 14 - 3, 15 - 3
	if len(fields) <= stime {
		return 0, fmt.Errorf("/proc has %q of a process", stat)
	}
	user, err := strconv.ParseInt(fields[utime], 10, 64)
	if err != nil {
		return 0, err
	}
	system, err := strconv.ParseInt(fields[stime], 10, 64)
	return user + system, err
}
