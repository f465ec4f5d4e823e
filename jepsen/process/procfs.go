package process

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// This file reads the CPU time, memory, disk reads, open files and children of a process from
// Linux. It compiles on other systems, where it returns errors or empty lists. Source: proc(5).

// CPUTime returns the user and system time of a process since it started.
func CPUTime(pid int) (time.Duration, error) {
	// Read the process's CPU clock, which includes threads that have exited. The clock ID is computed
	// as in clock_getcpuclockid(3).
	var total unix.Timespec
	if err := unix.ClockGettime(int32(^pid<<3|2), &total); err != nil {
		return 0, fmt.Errorf("read the CPU time of process %d: %w", pid, err)
	}
	return time.Duration(total.Nano()), nil
}

// ThreadCPUTime returns the total CPU time of the live threads whose name contains text. The kernel
// truncates a name to 15 bytes.
func ThreadCPUTime(pid int, text string) (total time.Duration, _ error) {
	for _, thread := range procEntries(pid, "task") {
		name, _ := os.ReadFile(thread + "/comm") // fails if the thread has exited
		if !strings.Contains(string(name), text) {
			continue
		}
		var used time.Duration
		data, _ := os.ReadFile(thread + "/schedstat") // a read error makes Sscan fail below
		if _, err := fmt.Sscan(string(data), &used); err != nil {
			return 0, errors.New("no thread times in /proc: use a kernel with CONFIG_SCHED_INFO")
		}
		total += used
	}
	return total, nil
}

// Memory is the resident memory of a process, in bytes.
type Memory struct {
	// Resident is the current RSS. Peak is its maximum since the process started or since ResetPeak.
	Resident, Peak int64
	// Anonymous is the part of Resident that excludes mapped files and shared memory.
	Anonymous int64
}

// ReadMemory returns the resident memory of a process. If the process does not exist, the error is
// an *fs.PathError.
func ReadMemory(pid int) (m Memory, _ error) {
	status, err := os.ReadFile(procPath(pid, "status"))
	if err != nil {
		return m, err
	}
	for field, bytes := range map[string]*int64{
		"\nVmRSS:": &m.Resident, "\nVmHWM:": &m.Peak, "\nRssAnon:": &m.Anonymous} {
		_, value, _ := strings.Cut(string(status), field)
		if _, err := fmt.Sscan(value, bytes); err != nil {
			return Memory{}, fmt.Errorf("process %d reports no memory usage; it may have exited", pid)
		}
		*bytes <<= 10
	}
	return m, nil
}

// DiskReadBytes returns how many bytes a process has read from storage devices since it started.
func DiskReadBytes(pid int) (bytes int64, _ error) {
	counters, err := os.ReadFile(procPath(pid, "io"))
	if err != nil {
		return 0, err
	}
	_, value, _ := strings.Cut(string(counters), "\nread_bytes:")
	if _, err := fmt.Sscan(value, &bytes); err != nil {
		return 0, fmt.Errorf("process %d reports no disk reads: %w", pid, err)
	}
	return bytes, nil
}

// ResetPeak sets the peak RSS of a process to its current RSS.
func ResetPeak(pid int) error { return os.WriteFile(procPath(pid, "clear_refs"), []byte("5"), 0) }

// OpenFiles returns what each descriptor of a process refers to: a path, or a name such as
// socket:[INODE]. It omits descriptors that cannot be read.
func OpenFiles(pid int) (files []string) {
	for _, descriptor := range procEntries(pid, "fd") {
		if file, err := os.Readlink(descriptor); err == nil {
			files = append(files, file)
		}
	}
	return files
}

// Children returns the processes that the main thread of a process has started, if the kernel
// lists them (CONFIG_PROC_CHILDREN).
func Children(pid int) (pids []int) {
	text, _ := os.ReadFile(procPath(pid, fmt.Sprintf("task/%d/children", pid))) // the file is optional
	for field := range strings.FieldsSeq(string(text)) {
		if child, err := strconv.Atoi(field); err == nil {
			pids = append(pids, child)
		}
	}
	return pids
}

func procPath(pid int, name string) string { return fmt.Sprintf("/proc/%d/%s", pid, name) }

// procEntries returns the paths of the entries in a directory of a process.
func procEntries(pid int, dir string) []string {
	paths, _ := filepath.Glob(procPath(pid, dir+"/*")) // the pattern is valid
	return paths
}
