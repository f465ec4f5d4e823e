package objectstore

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
)

// files returns the names below dir.
func files(t *testing.T, dir string) string {
	var names []string
	suite.NoError(t, fs.WalkDir(os.DirFS(dir), ".", func(name string, _ fs.DirEntry, err error) error {
		names = append(names, name)
		return err
	}))
	return fmt.Sprint(names[1:])
}

func expectFiles(t *testing.T, dir, want string) {
	t.Helper()
	if got := files(t, dir); got != want {
		t.Errorf("got the files %s, want %s", got, want)
	}
}

func TestOnlyAPutCreatesTheRoot(t *testing.T) {
	dir := t.TempDir()
	s := openPath(t, dir+"/s")
	expect(t, do(t, s, "get"), env.ErrNotExist, "get file://"+dir+"/s/a/b")
	expect(t, do(t, s, "swap"), env.ErrConflict, "")
	suite.NoError(t, do(t, s, "list"), do(t, s, "delete"))
	expectFiles(t, dir, "[]")
	suite.NoError(t, do(t, s, "put"))
	expect(t, do(t, s, "swap"), env.ErrConflict, "")
	expectFiles(t, dir, "[s s/.lock s/.tmp s/a s/a/b]")
	suite.NoError(t, do(t, s, "delete"))
	expectFiles(t, dir, "[s s/.lock s/.tmp]")
}

func TestUnusableRootIsDenied(t *testing.T) {
	dir := t.TempDir()
	suite.NoError(t, os.WriteFile(dir+"/file", nil, 0o600), os.Symlink("unmounted", dir+"/link"))
	for _, verb := range verbs {
		expect(t, do(t, openPath(t, dir+"/link"), verb), env.ErrDenied, "unmounted does not exist")
		expect(t, do(t, openPath(t, dir+"/unmounted/s"), verb), env.ErrDenied, "create or mount it")
		expect(t, do(t, openPath(t, dir+"/file"), verb), env.ErrDenied, "not a directory")
	}
	expectFiles(t, dir, "[file link]")
}

func TestKeysStayInsideTheRoot(t *testing.T) {
	dir := t.TempDir()
	suite.NoError(t, errors.Join(os.Mkdir(dir+"/s", 0o700), os.Mkdir(dir+"/outside", 0o700),
		os.WriteFile(dir+"/outside/b", nil, 0o600), os.Symlink("../outside", dir+"/s/link")))
	s := openPath(t, dir+"/s")
	for _, verb := range verbs {
		for _, key := range []string{
			"../outside/b", dir + "/outside/b", "a/../../b", "a//b", "./b", ".tmp/b", "a\x00/b"} {
			expect(t, doKey(t, s, verb, key), env.ErrDenied, "invalid key")
		}
		expect(t, doKey(t, s, verb, "link/b"), env.ErrUnavailable, "escapes")
	}
	for _, key := range []string{"", ".", ".lock", "a/"} {
		expect(t, doKey(t, s, "put", key), env.ErrDenied, "invalid key")
	}
	if data, err := os.ReadFile(dir + "/outside/b"); err != nil || len(data) > 0 {
		t.Errorf("the file outside has %q, %v", data, err)
	}
}

func TestRemainsOfACrash(t *testing.T) {
	dir, old := t.TempDir(), time.Now().Add(-2*temporaryAgeMax)
	suite.NoError(t, errors.Join(os.MkdirAll(dir+"/a/empty", 0o700), os.Mkdir(dir+"/.tmp", 0o700),
		os.WriteFile(dir+"/.tmp/new", nil, 0o600), os.WriteFile(dir+"/.tmp/old", nil, 0o600),
		os.Chtimes(dir+"/.tmp/old", old, old)))
	s := openPath(t, dir)
	run(t, s, func(main *task.Task, objects env.ObjectStore) {
		for _, shallow := range []bool{false, true} {
			page, err := objects.List(main,
				env.ListRequest{Shallow: shallow, Limit: 10, Deadline: kafka.Never})
			if err != nil || len(page.Entries) > 0 {
				t.Errorf("got %v, %v", page, err)
			}
		}
	})
	expect(t, doKey(t, s, "get", "a/empty"), env.ErrNotExist, "")
	suite.NoError(t, do(t, s, "put"))
	expectFiles(t, dir, "[.lock .tmp .tmp/new a a/b a/empty]")
}

func TestHeldLockBlocksOnlyWrites(t *testing.T) {
	suite.LongOnly(t)
	dir := t.TempDir()
	s := openPath(t, dir)
	suite.NoError(t, do(t, s, "put"))
	lock, err := os.Open(filepath.Join(dir, lockName))
	suite.NoError(t, err)
	defer lock.Close()
	suite.NoError(t, syscall.Flock(int(lock.Fd()), syscall.LOCK_EX))
	run(t, s, func(main *task.Task, objects env.ObjectStore) {
		_, err := objects.Put(main, env.PutRequest{Key: "c", Deadline: soon(main)})
		expect(t, err, env.ErrUnavailable, "no response")
	})
	suite.NoError(t, do(t, s, "get"), do(t, s, "list"))
	for range directoryRequestsMax {
		s.slots <- struct{}{} // the abandoned Put returns although the lock is still held
	}
	expectFiles(t, dir, "[.lock .tmp a a/b]")
}

func TestFullDiskIsThrottled(t *testing.T) {
	err := classifyFile(&fs.PathError{Op: "write", Path: "a", Err: syscall.ENOSPC})
	expect(t, err, errFull, "no space left")
}

// The test runs itself in child processes, which increment one counter.
func TestProcessesShareADirectory(t *testing.T) {
	const variable, processes, increments = "OBJECTSTORE_TEST_DIRECTORY", 3, 20
	if dir := os.Getenv(variable); dir != "" {
		suite.NoError(t, Run(t.Context(), openPath(t, dir), func(t *task.Task, c *Client) error {
			return increment(t, c, increments)
		}))
		return
	}
	dir := t.TempDir() + "/s"
	var children []*exec.Cmd
	for range processes {
		child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
		child.Env, child.Stdout = append(os.Environ(), variable+"="+dir), t.Output()
		suite.NoError(t, child.Start())
		children = append(children, child)
	}
	for _, child := range children {
		suite.NoError(t, child.Wait())
	}
	if data, _ := os.ReadFile(dir + "/counter"); string(data) != fmt.Sprint(processes*increments) {
		t.Errorf("the counter is %s", data)
	}
}

// increment adds count to a counter by CAS. Its other requests race with the removal of empty
// directories.
func increment(t *task.Task, c *Client, count int) error {
	for count > 0 {
		old, err := c.Get(t, env.GetRequest{Key: "counter", BytesMax: 10, Deadline: kafka.Never})
		if err != nil && !errors.Is(err, env.ErrNotExist) {
			return err
		}
		n, _ := strconv.Atoi(string(old.Data)) // 0 if absent
		_, err = c.Put(t, env.PutRequest{Key: "counter", Data: fmt.Append(nil, n+1),
			IfAbsent: n == 0, IfVersion: old.Version, Deadline: kafka.Never})
		if err == nil {
			count--
		} else if !errors.Is(err, env.ErrConflict) {
			return err
		}
		key := fmt.Sprint("a/b/", os.Getpid())
		_, putErr := c.Put(t, env.PutRequest{Key: key, Deadline: kafka.Never})
		_, listErr := c.List(t, env.ListRequest{Limit: 10, Deadline: kafka.Never})
		err = c.Delete(t, env.DeleteRequest{Key: key, Deadline: kafka.Never})
		if err := errors.Join(putErr, listErr, err); err != nil {
			return err
		}
	}
	return nil
}
