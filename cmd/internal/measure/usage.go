package measure

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// Usage is what a process has consumed in one round.
type Usage struct {
	Seconds    float64 `json:"seconds"`
	CPUSeconds float64 `json:"cpu_seconds"`
	// JITSeconds is the part of CPUSeconds that the JVM's compiler threads used.
	JITSeconds float64 `json:"jit_seconds"`
	// PeakRSSBytes is the peak during the round.
	PeakRSSBytes int64 `json:"peak_rss_bytes"`
}

// String formats a round for a progress message.
func (u Usage) String() string {
	text := fmt.Sprintf("%.1f s, CPU %.2f s, %d MiB", u.Seconds, u.CPUSeconds, u.PeakRSSBytes>>20)
	if u.JITSeconds > 0 {
		text += fmt.Sprintf(", JIT %.2f s", u.JITSeconds)
	}
	return text
}

// readUsage returns a process's CPU times since it started, and its peak RSS.
func readUsage(pid int) (u Usage, err error) {
	total, err := CPUTime(pid)
	if err != nil {
		return u, err
	}
	u.CPUSeconds = total.Seconds()
	threads, _ := filepath.Glob(procDir(pid) + "/task/*") // the pattern is valid
	for _, thread := range threads {
		name, _ := os.ReadFile(thread + "/comm") // fails if the thread has exited
		if !bytes.Contains(name, []byte("CompilerThre")) {
			continue
		}
		var used time.Duration
		data, _ := os.ReadFile(thread + "/schedstat") // Sscan fails if this does
		if _, err := fmt.Sscan(string(data), &used); err != nil {
			return u, errors.New("no thread times in /proc: use a kernel with CONFIG_SCHED_INFO")
		}
		u.JITSeconds += used.Seconds()
	}
	_, u.PeakRSSBytes, err = RSS(pid)
	return u, err
}

func procDir(pid int) string { return fmt.Sprint("/proc/", pid) }

// resetPeakRSS sets the peak to the current RSS; see proc(5).
func resetPeakRSS(proc string) error { return os.WriteFile(proc+"/clear_refs", []byte("5"), 0) }

// CPUTime returns the user and system time of a process since it started.
func CPUTime(pid int) (time.Duration, error) {
	// The clock of clock_getcpuclockid(3) includes threads that have exited.
	var total unix.Timespec
	if err := unix.ClockGettime(int32(^pid<<3|2), &total); err != nil {
		return 0, fmt.Errorf("read the CPU time of process %d: %w", pid, err)
	}
	return time.Duration(total.Nano()), nil
}

// RSS returns the current and the peak resident memory of a process, in bytes.
func RSS(pid int) (current, peak int64, err error) {
	status, err := os.ReadFile(procDir(pid) + "/status")
	kibibytes := func(field string) (n int64) {
		if _, value, _ := strings.Cut(string(status), field); err == nil {
			_, err = fmt.Sscan(value, &n)
		}
		return n
	}
	current, peak = kibibytes("VmRSS:")<<10, kibibytes("VmHWM:")<<10
	if err != nil {
		return 0, 0, fmt.Errorf("read the memory usage of process %d: %w", pid, err)
	}
	return current, peak, nil
}
