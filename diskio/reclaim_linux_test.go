//go:build !portable

package diskio

import (
	"bytes"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// removedFile creates a large file, opens it once with each of flags, and unlinks it.
func removedFile(t *testing.T, flags ...int) (fds []int, content []byte) {
	t.Helper()
	content = bytes.Repeat([]byte("odradek "), (3*reclaimStepBytes+1000)/8)
	path := filepath.Join(t.TempDir(), "large")
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, flag := range flags {
		fd, err := unix.Open(path, flag|unix.O_CLOEXEC, 0)
		if err != nil {
			t.Fatal(err)
		}
		fds = append(fds, fd)
	}
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
	return fds, content
}

func sizeOf(t *testing.T, fd int) int64 {
	t.Helper()
	var stat unix.Stat_t
	if err := unix.Fstat(fd, &stat); err != nil {
		t.Fatal(err)
	}
	return stat.Size
}

// Truncation stops as soon as pause returns false.
func TestLargeFileIsTruncatedInSteps(t *testing.T) {
	fds, _ := removedFile(t, unix.O_RDWR)
	defer unix.Close(fds[0])
	var sizes []int64
	truncateInSteps(fds[0], func(time.Duration) bool {
		sizes = append(sizes, sizeOf(t, fds[0]))
		return len(sizes) < 2
	})
	want := []int64{3 * reclaimStepBytes, 2 * reclaimStepBytes}
	if !slices.Equal(sizes, want) {
		t.Errorf("after the steps it has %v bytes, not %v", sizes, want)
	}
}

// A deleted file must not be truncated while another descriptor, in any process, has it open.
func TestFileWithAnotherReaderIsNotTruncated(t *testing.T) {
	for _, last := range []int{unix.O_RDWR, unix.O_PATH} {
		fds, content := removedFile(t, last, unix.O_RDONLY)
		reader := os.NewFile(uintptr(fds[1]), "large")
		fd, alone := soleOwner(fds[0])
		if alone {
			t.Fatalf("flags %x: it is taken for nobody else's", last)
		}
		r := newReclaimer()
		r.free(fd)
		r.close()
		got, err := io.ReadAll(reader)
		if err != nil || !bytes.Equal(got, content) {
			t.Errorf("flags %x: %d of %d bytes are left: %v", last, len(got), len(content), err)
		}
		reader.Close()
	}
	fds, _ := removedFile(t, unix.O_PATH)
	if fd, alone := soleOwner(fds[0]); !alone {
		t.Error("a removed file that nobody reads is somebody's")
	} else {
		unix.Close(fd)
	}
}

// Queued descriptors are closed at shutdown.
func TestReclaimerCloseDrainsQueue(t *testing.T) {
	r := newReclaimer()
	fds, _ := removedFile(t, unix.O_RDWR)
	more, _ := removedFile(t, unix.O_RDWR)
	r.free(fds[0])
	r.free(more[0])
	r.close()
	for _, fd := range []int{fds[0], more[0]} {
		if _, err := unix.FcntlInt(uintptr(fd), unix.F_GETFD, 0); err == nil {
			t.Errorf("descriptor %d is still open", fd)
		}
	}
}

// sendfile queues the file's own pages in the socket, and the peer may read them long after the
// file was deleted. Truncation must not change them.
func TestTruncationPreservesInFlightPages(t *testing.T) {
	fds, content := removedFile(t, unix.O_RDWR)
	defer unix.Close(fds[0])
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	peer, err := net.Dial("tcp", listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer peer.Close()
	conn, err := listener.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	socket, err := conn.(*net.TCPConn).File()
	if err != nil {
		t.Fatal(err)
	}
	defer socket.Close()
	var sent []byte
	for step := range int64(3) {
		from := (step + 1) * reclaimStepBytes
		offset := from - 8192
		n, err := unix.Sendfile(int(socket.Fd()), fds[0], &offset, 12_000)
		if err != nil || n == 0 {
			t.Fatal(n, err)
		}
		sent = append(sent, content[from-8192:][:n]...)
	}
	truncateInSteps(fds[0], func(time.Duration) bool { return true })
	got := make([]byte, len(sent))
	if _, err := io.ReadFull(peer, got); err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(got, sent) {
		t.Error("a peer is given other bytes than were sent")
	}
}
