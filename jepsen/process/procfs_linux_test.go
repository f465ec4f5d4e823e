package process

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	"odradek/dev/testkit/suite"
)

func TestCPUTime(t *testing.T) {
	var used syscall.Rusage
	for used.Utime.Nano() < int64(30*time.Millisecond) {
		suite.NoError(t, syscall.Getrusage(syscall.RUSAGE_SELF, &used))
	}
	threads, err := ThreadCPUTime(os.Getpid(), "")
	suite.NoError(t, err)
	none, err := ThreadCPUTime(os.Getpid(), "no such thread")
	suite.NoError(t, err)
	total, err := CPUTime(os.Getpid())
	suite.NoError(t, err)
	if total < 30*time.Millisecond || threads <= 0 || threads > total || none != 0 {
		t.Fatalf("process %v, all threads %v, no threads %v", total, threads, none)
	}
}

func TestMemory(t *testing.T) {
	const size = 64 << 20
	read := func() Memory {
		m, err := ReadMemory(os.Getpid())
		suite.NoError(t, err)
		return m
	}
	before := read()
	mapping, err := syscall.Mmap(-1, 0, size, syscall.PROT_WRITE,
		syscall.MAP_PRIVATE|syscall.MAP_ANON|syscall.MAP_POPULATE)
	suite.NoError(t, err)
	during := read()
	suite.NoError(t, syscall.Munmap(mapping))
	after := read()
	suite.NoError(t, ResetPeak(os.Getpid()))
	if reset := read(); during.Anonymous < before.Anonymous+size/2 ||
		during.Resident < during.Anonymous || after.Peak < after.Resident+size/2 ||
		reset.Peak > after.Peak-size/2 {
		t.Fatalf("before %v, mapped %v, unmapped %v, reset %v", before, during, after, reset)
	}
}

func TestOpenFiles(t *testing.T) {
	dir, err := filepath.EvalSymlinks(t.TempDir())
	suite.NoError(t, err)
	file, err := os.Open(dir)
	suite.NoError(t, err)
	defer file.Close()
	if files := OpenFiles(os.Getpid()); !slices.Contains(files, dir) {
		t.Fatalf("%s is not among %q", dir, files)
	}
}

func TestExitedProcess(t *testing.T) {
	command := exec.Command("true")
	suite.NoError(t, command.Run())
	pid := command.Process.Pid
	if _, err := ReadMemory(pid); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("ReadMemory: %v", err)
	}
	if _, err := CPUTime(pid); err == nil || OpenFiles(pid) != nil || Children(pid) != nil {
		t.Errorf("CPUTime: %v; files %q; children %v", err, OpenFiles(pid), Children(pid))
	}
}
