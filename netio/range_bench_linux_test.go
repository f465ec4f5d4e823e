package netio_test

import (
	"fmt"
	"net"
	"os"
	"runtime"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"odradek/core/env"
	"odradek/core/task"
	"odradek/diskio"
)

// rangeBytes is the size of a fetched range in these benchmarks.
const rangeBytes = 8 << 20

// drop discards length bytes from a socket without copying them.
func drop(fd, length int) error {
	for length > 0 {
		n, _, errno := unix.Syscall6(unix.SYS_RECVFROM, uintptr(fd), 0, uintptr(length),
			unix.MSG_TRUNC, 0, 0)
		switch {
		case errno != 0 && errno != unix.EINTR:
			return errno
		case errno == 0 && n == 0:
			return fmt.Errorf("the stream ended %d bytes early", length)
		case errno == 0:
			length -= int(n)
		}
	}
	return nil
}

// rangeServer responds to each frame with a file range.
type rangeServer struct {
	funcHandler
	file env.File
}

func (r *rangeServer) Received(c env.Conn, frame *env.Frame) {
	frame.Release()
	c.Send([]env.Chunk{{File: r.file, Length: rangeBytes}})
}

// serveRanges starts a rangeServer. It returns a function that runs code on the server's thread,
// and a connected socket.
func serveRanges(b *testing.B, options env.Options) (onThread func(func()), fd int) {
	address := make(chan env.Address, 1)
	node, _ := startWithDisk(b, diskio.WayBest, 1, func(w *env.World) {
		w.Loop.Spawn("boot", func(*task.Task) {
			f, err := w.Disk.Create("log")
			if err == nil {
				err = f.WriteAt(make([]byte, rangeBytes), 0)
			}
			if err != nil {
				b.Error(err)
			}
			l, err := w.Network.Listen("127.0.0.1:0", options, &rangeServer{file: f})
			if err != nil {
				b.Error(err)
			}
			address <- l.Address()
		})
	})
	fd = blocking(b, dial(b, string(<-address)))
	return func(fn func()) { onShard(node, 0, fn) }, fd
}

// BenchmarkSendRange measures sequential fetches over loopback for several send buffer sizes.
func BenchmarkSendRange(b *testing.B) {
	for _, size := range []int{-1, 102400, 32768, 4096} {
		b.Run(fmt.Sprintf("buffer=%d", size), func(b *testing.B) {
			options := highLimits()
			options.SendBufferBytes = size
			onThread, fd := serveRanges(b, options)
			request := framed([]byte("more"))
			fetch := func(times int) {
				for range times {
					if _, err := unix.Write(fd, request); err != nil {
						b.Fatal(err)
					}
					if err := drop(fd, rangeBytes); err != nil {
						b.Fatal(err)
					}
				}
			}
			fetch(5)
			var before, after time.Duration
			onThread(func() { before = threadCPU() })
			b.SetBytes(rangeBytes)
			b.ResetTimer()
			fetch(b.N)
			b.StopTimer()
			onThread(func() { after = threadCPU() })
			b.ReportMetric((after-before).Seconds()/(float64(b.N)*rangeBytes/(1<<30)), "cpu-s/GiB")
		})
	}
}

// BenchmarkCongestionControl measures the cost of each algorithm with bare sendfile over loopback.
func BenchmarkCongestionControl(b *testing.B) {
	for _, name := range []string{"bbr", "cubic", "reno"} {
		b.Run(name, func(b *testing.B) {
			from, to := connectedBy(b, name)
			file, err := os.CreateTemp(b.TempDir(), "log")
			if err == nil {
				_, err = file.Write(make([]byte, rangeBytes))
			}
			if err != nil {
				b.Fatal(err)
			}
			defer func() { _ = file.Close() }()
			dropped := make(chan error, 1)
			go func() { dropped <- drop(to, b.N*rangeBytes) }() // exits after the last byte
			runtime.LockOSThread()
			defer runtime.UnlockOSThread()
			before := threadCPU()
			b.SetBytes(rangeBytes)
			b.ResetTimer()
			for range b.N {
				for at := int64(0); at < rangeBytes; {
					if _, err := unix.Sendfile(from, int(file.Fd()), &at, int(rangeBytes-at)); err != nil {
						b.Fatal(err)
					}
				}
			}
			if err := <-dropped; err != nil {
				b.Fatal(err)
			}
			cpu := threadCPU() - before
			b.ReportMetric(cpu.Seconds()/(float64(b.N)*rangeBytes/(1<<30)), "cpu-s/GiB")
		})
	}
}

// connectedBy returns both ends of a connection. from uses the given congestion control.
func connectedBy(b *testing.B, algorithm string) (from, to int) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		b.Fatal(err)
	}
	defer func() { _ = listener.Close() }()
	raw, err := listener.(*net.TCPListener).SyscallConn()
	if err != nil {
		b.Fatal(err)
	}
	var optionErr error
	if err := raw.Control(func(fd uintptr) {
		optionErr = unix.SetsockoptString(int(fd), unix.IPPROTO_TCP, unix.TCP_CONGESTION, algorithm)
	}); err != nil {
		b.Fatal(err)
	}
	if optionErr != nil {
		b.Skipf("this kernel does not offer it: %v", optionErr)
	}
	dialled := dial(b, listener.Addr().String())
	accepted, err := listener.Accept()
	if err != nil {
		b.Fatal(err)
	}
	return blocking(b, accepted), blocking(b, dialled)
}

// blocking returns a blocking descriptor for a connection.
func blocking(b *testing.B, c net.Conn) int {
	file, err := c.(*net.TCPConn).File()
	_ = c.Close() // file holds a duplicate descriptor
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { _ = file.Close() })
	return int(file.Fd())
}
