//go:build !portable

package netio_test

import (
	"bytes"
	"errors"
	"net"
	"runtime"
	"strconv"
	"testing"

	"golang.org/x/sys/unix"

	"odradek/dev/testkit/suite"
)

// The test opens as many connections as it can, sends one request on each, and measures the memory
// that they retain.
func TestIdleConnectionsAreCheap(t *testing.T) {
	var limit unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_NOFILE, &limit); err != nil {
		t.Fatal(err)
	}
	count := min(suite.Size(1000, 10000), int(limit.Cur-200)/2)
	host, port, _ := net.SplitHostPort(listening(t, 1, highLimits(), newEcho))
	number, _ := strconv.Atoi(port)
	to := &unix.SockaddrInet4{Port: number, Addr: [4]byte(net.ParseIP(host).To4())}
	request := framed([]byte("one request of a hundred bytes or so, which needs a buffer for a while"))
	before := residentBytes(t)
	var clients []int
	defer func() {
		for _, fd := range clients {
			// Closing with a reset leaves no port in TIME_WAIT.
			_ = unix.SetsockoptLinger(fd, unix.SOL_SOCKET, unix.SO_LINGER, &unix.Linger{Onoff: 1})
			_ = unix.Close(fd)
		}
	}()
	response := make([]byte, len(request))
	for range count {
		fd, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
		if err == nil {
			clients = append(clients, fd)
			err = unix.Connect(fd, to)
		}
		if err == nil {
			_, err = unix.Write(fd, request)
		}
		for have := 0; err == nil && have < len(response); {
			var n int
			n, err = unix.Read(fd, response[have:])
			have += n
		}
		if err != nil || !bytes.Equal(response, request) {
			t.Fatalf("connection %d: %v", len(clients), err)
		}
	}
	runtime.GC()
	each := (residentBytes(t) - before) / count
	t.Logf("%d connections, %d bytes each", count, each)
	const bar = 8 << 10
	if each > bar {
		t.Fatalf("an idle connection takes %d bytes, more than %d", each, bar)
	}
}

// With the open file limit exhausted, the listener must reject new connections and recover
// afterwards.
func TestRunningOutOfDescriptors(t *testing.T) {
	address := listening(t, 1, highLimits(), newEcho)
	expectEcho(t, dial(t, address), "before")
	var limit unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_NOFILE, &limit); err != nil {
		t.Fatal(err)
	}
	var clients []net.Conn
	for range 3 {
		c, err := net.Dial("tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		expectEcho(t, c, "fits")
		clients = append(clients, c)
	}
	host, port, _ := net.SplitHostPort(address)
	number, _ := strconv.Atoi(port)
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	_ = unix.SetsockoptTimeval(fd, unix.SOL_SOCKET, unix.SO_RCVTIMEO, &unix.Timeval{Sec: 20})
	lowest, err := unix.Dup(fd) // every descriptor below this one is taken
	if err != nil {
		t.Fatal(err)
	}
	_ = unix.Close(lowest)
	low := unix.Rlimit{Cur: uint64(lowest), Max: limit.Max}
	if err := unix.Setrlimit(unix.RLIMIT_NOFILE, &low); err != nil {
		t.Fatal(err)
	}
	err = unix.Connect(fd, &unix.SockaddrInet4{Port: number, Addr: [4]byte(net.ParseIP(host).To4())})
	n, readErr := unix.Read(fd, make([]byte, 1))
	_ = unix.Close(fd)
	if e := unix.Setrlimit(unix.RLIMIT_NOFILE, &limit); e != nil {
		t.Fatal(e)
	}
	if err != nil || n > 0 || errors.Is(readErr, unix.EAGAIN) {
		t.Fatalf("connect: %v, read: %d bytes, %v; the connection was to be refused", err, n, readErr)
	}
	for _, c := range clients {
		expectEcho(t, c, "still served")
		_ = c.Close()
	}
	expectEcho(t, dial(t, address), "let in again")
}

func TestRequestsAndWakesAllocateNothing(t *testing.T) {
	suite.LongOnly(t)
	p := newPair(t, 16, new(echo))
	p.run(20000, 4) // fills the pools
	const count = 20000
	if allocated := fewestAllocations(func() { p.run(count, 4) }); allocated > count/1000 {
		t.Errorf("%v allocations for %d requests", allocated, count)
	}
	w := newPingPong(t)
	const messages = 2000
	w.run(messages)
	if allocated := fewestAllocations(func() { w.run(messages) }); allocated > 20 {
		t.Errorf("%v allocations for %d messages there and back", allocated, messages)
	}
}

// fewestAllocations returns the lowest count of three runs. The count covers the whole process, so
// one run may include unrelated allocations. Those of the measured path are in all runs.
func fewestAllocations(run func()) float64 {
	fewest := testing.AllocsPerRun(1, run)
	for range 2 {
		fewest = min(fewest, testing.AllocsPerRun(1, run))
	}
	return fewest
}
