//go:build !portable

package diskio

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"odradek/core/env"
	"odradek/core/env/envtest"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
)

// smallFileSystem reruns the test in a child process with its own mounts and limits. In the child,
// it mounts a tmpfs with few inodes and returns its path. In the parent, it returns "" after the
// child has finished.
func smallFileSystem(t *testing.T) string {
	const inChild = "ODRADEK_TEST_NAMESPACE"
	if os.Getenv(inChild) != "" {
		dir := t.TempDir()
		if err := unix.Mount("none", dir, "tmpfs", 0, "size=16m,nr_inodes=320"); err != nil {
			t.Skipf("cannot mount a tmpfs: %v", err)
		}
		t.Cleanup(func() { suite.NoError(t, unix.Unmount(dir, unix.MNT_DETACH)) })
		return dir
	}
	child := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$", "-test.v")
	child.Env = append(os.Environ(), inChild+"=1")
	child.SysProcAttr = &syscall.SysProcAttr{Cloneflags: unix.CLONE_NEWUSER | unix.CLONE_NEWNS,
		UidMappings: []syscall.SysProcIDMap{{HostID: os.Getuid(), Size: 1}},
		GidMappings: []syscall.SysProcIDMap{{HostID: os.Getgid(), Size: 1}}}
	out, err := child.CombinedOutput()
	if _, ran := errors.AsType[*exec.ExitError](err); ran {
		t.Fatalf("%v:\n%s", err, out)
	} else if err != nil || strings.Contains(string(out), "--- SKIP") {
		t.Skipf("no mount namespace: %v\n%s", err, out)
	}
	return ""
}

// otherProgram simulates another program that exhausts descriptors or inodes.
type otherProgram struct {
	t         *testing.T
	mount     string
	directory *Directory
}

func (o otherProgram) TakeDescriptors(left int) (restore func()) {
	var limit unix.Rlimit
	suite.NoError(o.t, unix.Getrlimit(unix.RLIMIT_NOFILE, &limit))
	suite.NoError(o.t, unix.Setrlimit(unix.RLIMIT_NOFILE, &unix.Rlimit{Cur: 100, Max: limit.Max}))
	var taken []int
	for fd, err := unix.Dup(0); err == nil; fd, err = unix.Dup(0) {
		taken = append(taken, fd)
	}
	release := func(fds []int) {
		for _, fd := range fds {
			suite.NoError(o.t, unix.Close(fd))
		}
	}
	release(taken[:left])
	return func() {
		release(taken[left:])
		suite.NoError(o.t, unix.Setrlimit(unix.RLIMIT_NOFILE, &limit))
	}
}

func (o otherProgram) TakeInodes() (restore func()) {
	for o.directory.reclaimer.open.Load() > 0 { // a worker is still closing a deleted file
		runtime.Gosched()
	}
	dir := filepath.Join(o.mount, "other")
	suite.NoError(o.t, os.Mkdir(dir, 0o700))
	for i := 0; os.WriteFile(filepath.Join(dir, fmt.Sprint(i)), nil, 0o600) == nil; i++ {
	}
	return func() {
		suite.NoError(o.t, os.RemoveAll(dir))
		o.directory.reserve.check()
	}
}

func TestExhaustionContract(t *testing.T) {
	mount := smallFileSystem(t)
	if mount == "" {
		return
	}
	var reports []string
	var noDescriptors int
	options := Options{NoReserve: true, NoDescriptors: func(error) { noDescriptors++ },
		Notify: func(r Space) { reports = append(reports, r.String()) }}
	onDiskWith(t, filepath.Join(mount, "data"), options, func(tk *task.Task, d *Disk) {
		d.directory.reserve.check()
		envtest.Exhaustion(t, otherProgram{t, mount, d.directory})(tk, &env.World{Disk: d})
		r, _ := d.directory.Space()
		if r.ReserveInodes != 10 || r.Reserve != r.reserveBytes() || r.TotalInodes != 320 {
			t.Errorf("afterwards: %#v", r)
		}
		if counted := d.directory.Descriptors().Exhaustions; counted < 3 || noDescriptors < 3 {
			t.Errorf("%d exhaustions were counted and %d reported", counted, noDescriptors)
		}
	})
	if len(reports) != 2 || !strings.Contains(reports[0], "out of inodes") ||
		!strings.Contains(reports[1], "no longer full") {
		t.Errorf("logged %q", reports)
	}
}

// After a restart, the directory finds the existing reserve files, and detects the inode shortage
// before any call has failed.
func TestInodeReserveSurvivesRestart(t *testing.T) {
	mount := smallFileSystem(t)
	if mount == "" {
		return
	}
	dir, options := filepath.Join(mount, "data"), Options{NoReserve: true}
	onDiskWith(t, dir, options, func(_ *task.Task, d *Disk) {
		d.directory.reserve.check()
		otherProgram{t, mount, d.directory}.TakeInodes()
	})
	onDiskWith(t, dir, options, func(_ *task.Task, d *Disk) {
		if d.directory.reserve.check(); !d.Full() || !d.OutOfInodes() {
			t.Error("the shortage was not noticed")
		}
		suite.NoError(t, d.MakeDir("journal"))
		_, err := d.Create("journal/0-1")
		suite.NoError(t, err)
	})
}
