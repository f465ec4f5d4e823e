package diskio

import (
	"bufio"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"odradek/core/env"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
)

// holdVariable is an environment variable that makes the test binary lock a directory instead of
// running tests.
const holdVariable = "DISKIO_TEST_HOLD"

func TestMain(m *testing.M) {
	if how, dir, ok := strings.Cut(os.Getenv(holdVariable), ":"); ok {
		holdLock(how, dir)
		return
	}
	_ = flag.Set("rapid.checks", "30") // each check syncs; the command line can override this
	os.Exit(m.Run())
}

// holdLock locks a directory like Odradek or like Apache Kafka, prints "held", and keeps the lock
// until stdin is closed.
func holdLock(how, dir string) {
	if how == "odradek" {
		if _, err := Open(dir, Options{}); err != nil {
			fmt.Println(err)
			return
		}
	} else {
		fd, err := unix.Open(filepath.Join(dir, lockName), unix.O_RDWR|unix.O_CREAT, 0o600)
		whole := unix.Flock_t{Type: unix.F_WRLCK}
		if err == nil {
			err = unix.FcntlFlock(uintptr(fd), unix.F_SETLK, &whole)
		}
		if err != nil {
			fmt.Println(err)
			return
		}
	}
	fmt.Println("held")
	_, _ = io.Copy(io.Discard, os.Stdin) // until the test closes it
}

func TestOpenRejectsLockedDirectory(t *testing.T) {
	for _, how := range []string{"odradek", "kafka"} {
		t.Run(how, func(t *testing.T) {
			dir := t.TempDir()
			child := exec.Command(os.Args[0])
			child.Env = append(os.Environ(), holdVariable+"="+how+":"+dir)
			stdin, err := child.StdinPipe()
			suite.NoError(t, err)
			stdout, err := child.StdoutPipe()
			suite.NoError(t, err)
			suite.NoError(t, child.Start())
			line, err := bufio.NewReader(stdout).ReadString('\n')
			if err != nil || line != "held\n" {
				t.Fatalf("the child said %q, %v", line, err)
			}
			_, err = Open(dir, Options{})
			var inUse *InUseError
			if !errors.As(err, &inUse) {
				t.Fatalf("Open returned %v", err)
			}
			if how == "odradek" && inUse.PID != child.Process.Pid {
				t.Fatalf("the holder is said to be %d, not %d", inUse.PID, child.Process.Pid)
			}
			suite.NoError(t, stdin.Close())
			suite.NoError(t, child.Wait())
			d, err := Open(dir, Options{})
			suite.NoError(t, err)
			suite.NoError(t, d.Close())
		})
	}
}

func TestOpenTwiceInOneProcessFails(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "made", "on", "the", "way")
	first, err := Open(dir, Options{})
	suite.NoError(t, err)
	_, err = Open(dir, Options{})
	want := fmt.Sprintf("log directory %s is in use by process %d", dir, os.Getpid())
	if err == nil || err.Error() != want {
		t.Fatalf("Open returned %v, want %q", err, want)
	}
	suite.NoError(t, first.Close())
	second, err := Open(dir, Options{})
	suite.NoError(t, err)
	suite.NoError(t, second.Close())
}

func TestOpenErrorNamesInvalidPath(t *testing.T) {
	file := filepath.Join(t.TempDir(), "file")
	suite.NoError(t, os.WriteFile(file, nil, 0o600))
	for _, path := range []string{file, filepath.Join(file, "below")} {
		if _, err := Open(path, Options{}); err == nil || !strings.Contains(err.Error(), path) {
			t.Errorf("Open(%s) returned %v", path, err)
		}
	}
}

func TestNamesStayInTheDirectory(t *testing.T) {
	dir := t.TempDir()
	outside := t.TempDir()
	suite.NoError(t, os.WriteFile(filepath.Join(outside, "secret"), []byte("s"), 0o600))
	suite.NoError(t, os.Mkdir(filepath.Join(dir, "own"), 0o700))
	suite.NoError(t, os.Symlink(outside, filepath.Join(dir, "own", "link")))
	suite.NoError(t, os.Symlink(filepath.Join(outside, "secret"), filepath.Join(dir, "direct")))
	onDisk(t, dir, WayBest, func(tk *task.Task, d *Disk) {
		for _, name := range []string{
			"..", "../x", "a/../../x", "/etc/passwd", ".", "./a", "a//b", "a/", lockName, "a\x00b",
			"own/link/secret", "direct",
		} {
			if _, err := d.Open(name); err == nil {
				t.Errorf("Open(%q) worked", name)
			}
			if _, err := d.Create(name); err == nil {
				t.Errorf("Create(%q) worked", name)
			}
		}
		for _, name := range []string{"..", "../x", "/tmp/x", "a/../../x", lockName} {
			if d.MakeDir(name) == nil || d.Remove(name) == nil || d.Rename("link", name) == nil ||
				d.Rename(name, "x") == nil || d.SyncDir(tk, name) == nil {
				t.Errorf("a call with %q worked", name)
			}
			if _, err := d.List(name); err == nil {
				t.Errorf("List(%q) worked", name)
			}
		}
	})
}

// A partition that was moved to another disk works through a link at its old path. A dangling link
// is listed, but listing its contents fails.
func TestSymlinkedDirectory(t *testing.T) {
	dir, outside := t.TempDir(), t.TempDir()
	suite.NoError(t, os.WriteFile(filepath.Join(outside, "old"), []byte("text"), 0o600))
	suite.NoError(t, os.Symlink(outside, filepath.Join(dir, "linked")))
	suite.NoError(t, os.Symlink(filepath.Join(outside, "unplugged"), filepath.Join(dir, "lost")))
	onDisk(t, dir, WayBest, func(tk *task.Task, d *Disk) {
		entries, err := d.List("")
		suite.NoError(t, err)
		if want := []env.Entry{{Name: "linked", Dir: true}, {Name: "lost", Dir: true}}; !slices.Equal(
			entries, want) {
			t.Errorf("the directory has %v, want %v", entries, want)
		}
		old, err := d.Open("linked/old")
		suite.NoError(t, err)
		created, err := d.Create("linked/new")
		suite.NoError(t, err)
		suite.NoError(t, created.WriteAt([]byte("more"), 0), old.Close(), created.Close())
		suite.NoError(t, errors.Join(d.Rename("linked/new", "linked/newer"), d.SyncDir(tk, "linked"),
			d.Remove("linked/old"), d.Rename("linked", "doomed")))
		inside, err := d.List("doomed")
		suite.NoError(t, err)
		if len(inside) != 1 || inside[0].Name != "newer" || inside[0].Size != 4 {
			t.Errorf("the link leads to %v", inside)
		}
		if _, err := d.List("lost"); !errors.Is(err, env.ErrNotExist) {
			t.Errorf("a link to nothing: %v", err)
		}
	})
}

// Open falls back to read-only access if the file is not writable.
func TestOpenReadOnlyFile(t *testing.T) {
	if os.Geteuid() == 0 {
		t.Skip("root may write everything")
	}
	dir := t.TempDir()
	suite.NoError(t, os.WriteFile(filepath.Join(dir, "snapshot"), []byte("text"), 0o400))
	onDisk(t, dir, WayBest, func(tk *task.Task, d *Disk) {
		f, err := d.Open("snapshot")
		suite.NoError(t, err)
		p := make([]byte, 10)
		if n, err := f.ReadAt(tk, p, 0); err != nil || string(p[:n]) != "text" {
			t.Errorf("%q, %v", p[:n], err)
		}
		suite.NoError(t, f.Close())
	})
}

func TestClassify(t *testing.T) {
	for errno, want := range map[unix.Errno]error{
		unix.ENOENT: env.ErrNotExist, unix.ENOTDIR: env.ErrNotExist, unix.EEXIST: env.ErrExist,
		unix.ENOSPC: env.ErrNoSpace, unix.EDQUOT: env.ErrNoSpace, unix.EIO: env.ErrIO,
		unix.EROFS: env.ErrIO, unix.EMFILE: env.ErrNoSpace,
	} {
		err := classify(fmt.Errorf("somewhere: %w", errno))
		if !errors.Is(err, want) || !errors.Is(err, errno) {
			t.Errorf("%v became %v, want %v", errno, err, want)
		}
	}
	if err := classify(env.ErrClosed); err != env.ErrClosed {
		t.Errorf("ErrClosed became %v", err)
	}
	if err := classify(nil); err != nil {
		t.Errorf("nil became %v", err)
	}
}

// Create fails at FilesMax, and succeeds again after a file is closed.
func TestFilesMax(t *testing.T) {
	const filesMax = 3
	r := newReactor()
	directory, err := Open(t.TempDir(), Options{FilesMax: filesMax})
	if err != nil {
		t.Fatal(err)
	}
	defer directory.Close()
	disk, err := directory.Disk(r)
	if err != nil {
		t.Fatal(err)
	}
	defer disk.Close()
	var files []env.File
	for i := range filesMax {
		f, err := disk.Create(fmt.Sprint(i))
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, f)
	}
	if _, err := disk.Create("more"); !errors.Is(err, env.ErrNoSpace) {
		t.Errorf("a file over the limit: %v", err)
	}
	if err := files[0].Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := disk.Create("more"); err != nil {
		t.Errorf("a file within the limit: %v", err)
	}
}

// The test passes on both case-sensitive and case-insensitive file systems.
func TestCaseConflictIsNotErrExist(t *testing.T) {
	dir := t.TempDir()
	onDisk(t, dir, WayBest, func(_ *task.Task, d *Disk) {
		suite.NoError(t, d.MakeDir("orders-0"))
		if err := d.MakeDir("orders-0"); !errors.Is(err, env.ErrExist) {
			t.Errorf("same name: %v", err)
		}
		if err := d.checkExactName("Orders-0"); err != errCaseConflict {
			t.Errorf("checkExactName: %v", err)
		}
		var want error
		if _, err := os.Stat(filepath.Join(dir, "Orders-0")); err == nil {
			want = errCaseConflict
		}
		if err := d.MakeDir("Orders-0"); !errors.Is(err, want) || errors.Is(err, env.ErrExist) {
			t.Errorf("other case: %v, want %v", err, want)
		}
	})
}
