package live

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"odradek/jepsen/check"
	"odradek/netio/wait"
)

var (
	powerDisk = flag.String("power-disk", "",
		"an empty `DIR` on btrfs for the disk of TestPowerLoss, which needs root to mount it")
	powerLosses = flag.Int("power-losses", 50, "how often TestPowerLoss loses power")
)

// imageBytes is large enough for the journals and a few topics.
const imageBytes = "1500M"

// imageDisk simulates power loss with a file system image stored on btrfs.
type imageDisk struct {
	image string
	mount string
}

// run runs an external command.
func run(name string, arguments ...string) error {
	if out, err := exec.Command(name, arguments...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s %q: %w: %s", name, arguments, err, out)
	}
	return nil
}

func newImageDisk(dir, mount string) (*imageDisk, error) {
	d := &imageDisk{image: filepath.Join(dir, "image"), mount: mount}
	return d, d.format(imageBytes)
}

// format creates and mounts an ext4 image, with options for mkfs.
func (d *imageDisk) format(size string, options ...string) error {
	err := os.MkdirAll(d.mount, 0o755)
	if err == nil {
		err = run("truncate", "-s", size, d.image)
	}
	if err == nil {
		err = run("mkfs.ext4", append(options, "-q", "-F", d.image)...)
	}
	if err == nil {
		err = d.attach()
	}
	return err
}

func (d *imageDisk) attach() error { return run("mount", "-o", "loop", d.image, d.mount) }

// lose simulates a power loss. It takes an atomic btrfs clone of the image, and mounts the clone in
// place of the image. Data that the mounted file system had not yet written to the image is lost.
func (d *imageDisk) lose() error {
	clone := d.image + ".then"
	if err := run("cp", "--reflink=always", d.image, clone); err != nil {
		return err
	}
	if err := d.detach(); err != nil {
		return err
	}
	if err := os.Rename(clone, d.image); err != nil {
		return err
	}
	return d.attach()
}

// detach retries the unmount, because the kernel closes a killed process's files asynchronously.
func (d *imageDisk) detach() error {
	return wait.For(context.Background(), retryBackoff, readyTimeout,
		func() error { return run("umount", d.mount) })
}

// A power loss under load loses no acknowledged record. The broker is built with the shortreads
// tag, so that file reads return fewer bytes than requested, as they can on Linux 5.9 and 5.10.
func TestPowerLoss(t *testing.T) {
	result := losePower(t, *powerLosses)
	if result.Verdict.Result != check.Pass || result.Acknowledged == 0 || result.Commits == 0 {
		t.Errorf("%d acknowledged, %d commits: %v", result.Acknowledged, result.Commits, result.Verdict)
	}
}

// This tests the harness itself: it must discard unsynced data, and detect the loss if the broker
// acknowledges records before flushing them.
func TestPowerLossDiscardsUnsyncedData(t *testing.T) {
	result := losePower(t, 3, "--flush.policy", "background")
	if result.Verdict.Result != check.Fail {
		t.Errorf("nothing was lost: %v", result.Verdict)
	}
}

// losePower runs a broker under load through the given number of power losses.
func losePower(t *testing.T, losses int, settings ...string) *Killed {
	if *powerDisk == "" {
		t.Skip("it needs btrfs and root: see -power-disk, and make power-loss")
	}
	dir := t.TempDir()
	binary := filepath.Join(dir, "odradek")
	if err := run("go", "build", "-tags", "shortreads", "-o", binary,
		"odradek/cmd/odradek"); err != nil {
		t.Fatal(err)
	}
	work := filepath.Join(dir, "run")
	data := filepath.Join(work, "broker-1", "data")
	if err := os.MkdirAll(data, 0o755); err != nil {
		t.Fatal(err)
	}
	disk, err := newImageDisk(*powerDisk, data)
	t.Cleanup(func() {
		if err := disk.detach(); err != nil {
			t.Error(err)
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	k := Kill{Binary: binary, Dir: work, Rounds: losses, Producers: 4, Partitions: 3,
		Load: 2 * time.Second, Seed: 1, Settings: append([]string{"--shards", "2"}, settings...),
		LosePower: disk.lose, Groups: Groups{Count: 3, Members: 2},
		Progress: func(r Round) { t.Logf("%+v", r) }}
	result, err := k.Run(context.Background())
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("%d records and %d commits were acknowledged, %d records read at the end",
		result.Acknowledged, result.Commits, result.Read)
	return result
}
