package netio_test

import (
	"bytes"
	"encoding/binary"
	"io"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"odradek/core/env"
	"odradek/core/task"
	"odradek/diskio"
)

// A client reads a range slowly while its pages are repeatedly evicted from the page cache.
func TestSlowReaderOfColdFile(t *testing.T) {
	const size = 24 << 20
	content := make([]byte, size)
	for i := 0; i < size; i += 8 {
		binary.BigEndian.PutUint64(content[i:], uint64(i)*0x9e3779b97f4a7c15)
	}
	address := make(chan env.Address, 1)
	_, path := startWithDisk(t, diskio.WayBest, 1, func(w *env.World) {
		w.Loop.Spawn("boot", func(tk *task.Task) {
			f, err := w.Disk.Create("cold")
			if err == nil {
				err = f.WriteAt(content, 0)
			}
			if err == nil {
				err = f.Sync(tk)
			}
			if err != nil {
				t.Error(err)
			}
			l, err := w.Network.Listen("127.0.0.1:0", highLimits(), &funcHandler{opened: func(c env.Conn) {
				c.Send([]env.Chunk{{File: f, Length: size}})
				_ = f.Close() // the queued range keeps it open
			}})
			if err != nil {
				t.Error(err)
			}
			address <- l.Address()
		})
	})
	c := dial(t, string(<-address))
	other, err := os.Open(filepath.Join(path, "cold"))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = other.Close() }()
	got := make([]byte, 0, size)
	for len(got) < size {
		_ = unix.Fadvise(int(other.Fd()), 0, 0, unix.FADV_DONTNEED)
		n, err := io.ReadFull(c, got[len(got):min(size, len(got)+1<<20)])
		if err != nil {
			t.Fatalf("after %d bytes: %v", len(got), err)
		}
		got = got[:len(got)+n]
	}
	if !bytes.Equal(got, content) {
		t.Fatal("other bytes arrived")
	}
}
