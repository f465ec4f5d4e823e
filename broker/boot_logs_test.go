package broker

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"odradek/core/env"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/config"
	"odradek/core/task"
)

// restart shuts the node down cleanly, calls change on its disk, and boots a new node on it.
func (n *testNode) restart(change func(disk *disktest.Disk)) (*testNode, Report) {
	n.t.Helper()
	stopped, clean := false, false
	n.shard.Stop(func(all bool) { stopped, clean = true, all })
	for i := 0; !stopped && i < 1000; i++ {
		n.turn()
	}
	if !clean {
		n.t.Fatal("the node did not stop cleanly")
	}
	disk := n.shard.ctx.World.Disk.(*ringDisk).Disk.Kill()
	change(disk)
	static, _, err := config.Load(config.Sources{Flags: []config.Entry{
		{Name: config.Listeners, Value: "PLAINTEXT://127.0.0.1:9092"}}})
	if err != nil {
		n.t.Fatal(err)
	}
	next := &testNode{t: n.t, loop: task.NewLoop(1)}
	var report Report
	serves := false
	next.shard = Boot(&env.World{
		Loop: next.loop, Clock: next, Random: &counterRandom{n: 99}, Network: next,
		Disk: &ringDisk{Disk: disk}, Shards: next, Trace: next,
		OnWorker: func(_ *task.Task, work func()) { work() },
		Halt:     func(reason error) { n.t.Errorf("halted: %v", reason) },
	}, Config{Static: static, Journal: journalOptions(n.t),
		Ready: func(_ []config.Listener, r Report) { serves, report = true, r }})
	for i := 0; !serves && i < 1000; i++ {
		next.turn()
	}
	return next, report
}

// copyDir copies a directory's files into a new one.
func copyDir(t *testing.T, disk *disktest.Disk, from, to string) {
	t.Helper()
	entries, err := disk.List(from)
	err = errors.Join(err, disk.MakeDir(to))
	for _, e := range entries {
		bytes, readErr := disk.Bytes(from + "/" + e.Name)
		file, makeErr := disk.Create(to + "/" + e.Name)
		if err = errors.Join(err, readErr, makeErr); err == nil {
			err = file.WriteAt(bytes, 0)
		}
	}
	if err != nil {
		t.Fatal(err)
	}
}

// A log that the metadata does not list is renamed to a -stray directory and survives further
// restarts. An unrelated directory whose name ends in -delete is left alone.
func TestUnknownLogsArePreserved(t *testing.T) {
	n := newTestNode(t, 1)
	unknown := kafka.TopicID{77}
	next, report := n.restart(func(disk *disktest.Disk) {
		copyDir(t, disk, testTopic+"-0", "lost-3")
		text := []byte("version: 0\ntopic_id: " + unknown.String() + "\n")
		if file, err := disk.Open("lost-3/partition.metadata"); err != nil {
			t.Fatal(err)
		} else if err := file.WriteAt(text, 0); err != nil {
			t.Fatal(err)
		}
		copyDir(t, disk, testTopic+"-0", "my.backup-delete")
		copyDir(t, disk, testTopic+"-0", "gone-0.0123456789abcdef0123456789abcdef-delete")
	})
	if len(report.MovedAside) != 1 || !strings.HasPrefix(report.MovedAside[0], "lost-3.") ||
		!strings.HasSuffix(report.MovedAside[0], "-stray") {
		t.Fatalf("set aside: %v", report.MovedAside)
	}
	for range 100 {
		next.turn()
	}
	var dirs []string
	third, report := next.restart(func(disk *disktest.Disk) {
		entries, err := disk.List("")
		if err != nil {
			t.Fatal(err)
		}
		for _, e := range entries {
			if e.Dir {
				dirs = append(dirs, e.Name)
			}
		}
	})
	if len(report.MovedAside) != 0 || len(report.Offline) != 0 {
		t.Errorf("second restart: %v, %v", report.MovedAside, report.Offline)
	}
	aside := slices.ContainsFunc(dirs, func(d string) bool { return strings.HasPrefix(d, "lost-3.") })
	if !aside || !slices.Contains(dirs, "my.backup-delete") || slices.ContainsFunc(dirs,
		func(d string) bool { return strings.HasPrefix(d, "gone-0.") }) {
		t.Errorf("directories: %v", dirs)
	}
	_ = third
}

// If a partition's log is missing or cannot be identified, the partition stays offline across
// restarts, because its records may still exist somewhere. The error explains what is wrong.
func TestMissingLogStaysOffline(t *testing.T) {
	const dir = testTopic + "-0"
	removeState := func(disk *disktest.Disk) {
		for _, name := range []string{"odradek.log-states", ".kafka_cleanshutdown"} {
			if err := disk.Remove(name); err != nil {
				t.Fatal(err)
			}
		}
	}
	for name, c := range map[string]struct {
		change  func(disk *disktest.Disk)
		message string
	}{
		"Kafka had records there": {func(disk *disktest.Disk) {
			removeState(disk)
			file, err := disk.Open("recovery-point-offset-checkpoint")
			if err == nil {
				err = errors.Join(file.Truncate(0), file.WriteAt([]byte("0\n1\norders 0 12\n"), 0),
					disk.Rename(dir, "somewhere"))
			}
			if err != nil {
				t.Fatal(err)
			}
		}, "had records up to offset 12"},
		"without partition.metadata": {func(disk *disktest.Disk) {
			removeState(disk)
			file, err := disk.Create(dir + "/00000000000000000099.log")
			if err == nil {
				err = errors.Join(file.WriteAt([]byte("records"), 0), disk.Remove(dir+"/partition.metadata"))
			}
			if err != nil {
				t.Fatal(err)
			}
		}, "write the lines"},
		"previously hosted": {func(disk *disktest.Disk) {
			if err := disk.Rename(dir, "somewhere"); err != nil {
				t.Fatal(err)
			}
		}, "its directory is missing"},
	} {
		t.Run(name, func(t *testing.T) {
			n := newTestNode(t, 1)
			for _, change := range []func(*disktest.Disk){c.change, func(*disktest.Disk) {}} {
				var report Report
				n, report = n.restart(change)
				if len(report.Offline) != 1 || !errors.Is(report.Offline[0], log.ErrCorrupt) ||
					!strings.Contains(report.Offline[0].Error(), c.message) {
					t.Errorf("offline: %v", report.Offline)
				}
			}
		})
	}
}
