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

// rangeBytes is how long a fetch's records are in the benchmarks here.
const rangeBytes = 8 << 20

// drop takes length bytes out of a socket without copying them.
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

// rangeServer answers each frame with a range of a file.
type rangeServer struct {
	doorOf
	file env.File
}

func (r *rangeServer) Received(c env.Conn, frame *env.Frame) {
	frame.Release()
	c.Send([]env.Chunk{{File: r.file, Length: rangeBytes}})
}

// serveRanges returns a node with a rangeServer, and a socket that is connected to it.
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

// BenchmarkSendRange is a reader within the machine that asks for one range after
// the other, by the size of the socket's send buffer.
func BenchmarkSendRange(b *testing.B) {
	for _, size := range []int{-1, 102400, 32768, 4096} {
		b.Run(fmt.Sprintf("buffer=%d", size), func(b *testing.B) {
			options := roomy()
			options.SendBufferBytes = size
			onThread, fd := serveRanges(b, options)
			request := framed([]byte("more"))
			ask := func(times int) {
				for range times {
					if _, err := unix.Write(fd, request); err != nil {
						b.Fatal(err)
					}
					if err := drop(fd, rangeBytes); err != nil {
						b.Fatal(err)
					}
				}
			}
			ask(5)
			var before, after time.Duration
			onThread(func() { before = threadCPU() })
			b.SetBytes(rangeBytes)
			b.ResetTimer()
			ask(b.N)
			b.StopTimer()
			onThread(func() { after = threadCPU() })
			b.ReportMetric((after-before).Seconds()/(float64(b.N)*rangeBytes/(1<<30)), "cpu-s/GiB")
		})
	}
}

// BenchmarkCongestionControl is sendfile alone, over loopback: what the algorithms
// cost where there is no network.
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
			go func() { dropped <- drop(to, b.N*rangeBytes) }() // ends with the last byte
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

// connectedBy returns both ends of a connection; from has a congestion control.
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
	var refused error
	if err := raw.Control(func(fd uintptr) {
		refused = unix.SetsockoptString(int(fd), unix.IPPROTO_TCP, unix.TCP_CONGESTION, algorithm)
	}); err != nil {
		b.Fatal(err)
	}
	if refused != nil {
		b.Skipf("this kernel does not offer it: %v", refused)
	}
	dialled := dial(b, listener.Addr().String())
	accepted, err := listener.Accept()
	if err != nil {
		b.Fatal(err)
	}
	return blocking(b, accepted), blocking(b, dialled)
}

// blocking returns a connection's descriptor for calls that wait.
func blocking(b *testing.B, c net.Conn) int {
	file, err := c.(*net.TCPConn).File()
	_ = c.Close() // file is a second descriptor
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { _ = file.Close() })
	return int(file.Fd())
}
