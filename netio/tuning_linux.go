//go:build !portable

package netio

import (
	"net/netip"
	"os"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"odradek/core/env"
)

// How sockets are set up.
const (
	// pacedAlgorithm is how the names of the congestion controls begin that send
	// by a timer, and unpacedAlgorithm is one that every kernel has and everybody
	// may choose, and that sends at once. Within a machine there is no network to
	// spare, and a timer for each 64 KiB made a fetch cost four times the CPU.
	pacedAlgorithm   = "bbr"
	unpacedAlgorithm = "reno"
	// segmentsPerBuffer is how many segments should fit into a send buffer. A
	// receiver confirms every second one at once, and a single one after 40 ms:
	// a buffer that is too full to be written to with one segment in it empties no
	// faster than that. Loopback has the largest segments.
	segmentsPerBuffer    = 4
	loopbackSegmentBytes = 64 << 10
	// segmentBytesMin and segmentBytesMax bound what a socket is told of its
	// segments: less than an Ethernet has would slow real networks down, and more
	// the kernel does not take.
	segmentBytesMin = 1460
	segmentBytesMax = 32767
	// sendBufferLimits has the smallest, first and largest size of the buffers
	// that the kernel chooses.
	sendBufferLimits = "/proc/sys/net/ipv4/tcp_wmem"
)

// setBuffers gives a socket that is neither connected nor listening the buffers of
// its options. What a listening socket accepts inherits them.
func setBuffers(fd int, options *env.Options) {
	// The kernel brings any size within its limits: there is no error to handle.
	if options.SendBufferBytes > 0 {
		_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_SNDBUF, options.SendBufferBytes)
	}
	if options.ReceiveBufferBytes > 0 {
		_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_RCVBUF, options.ReceiveBufferBytes)
	}
	if most := sendBufferMax(fd, options); most/segmentsPerBuffer < loopbackSegmentBytes {
		size := min(max(most/segmentsPerBuffer, segmentBytesMin), segmentBytesMax)
		_ = unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_MAXSEG, size) // slower without
	}
}

// sendBufferMax is how large the send buffer of a socket can become, in bytes.
func sendBufferMax(fd int, options *env.Options) int {
	if options.SendBufferBytes > 0 {
		if size, err := unix.GetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_SNDBUF); err == nil {
			return size
		}
		return options.SendBufferBytes
	}
	const large = 4 << 20 // the kernel's own default
	text, err := os.ReadFile(sendBufferLimits)
	if err != nil {
		return large
	}
	if sizes := strings.Fields(string(text)); len(sizes) == 3 {
		if size, err := strconv.Atoi(sizes[2]); err == nil {
			return size
		}
	}
	return large
}

// unpace has a socket that is neither connected nor listening send without a
// timer, and returns the name of the algorithm that it had: "" when that is kept.
// Once a connection is made it is too late, the timer stays.
func unpace(fd int) (before string) {
	name, err := unix.GetsockoptString(fd, unix.IPPROTO_TCP, unix.TCP_CONGESTION)
	if err != nil || !strings.HasPrefix(name, pacedAlgorithm) {
		return ""
	}
	err = unix.SetsockoptString(fd, unix.IPPROTO_TCP, unix.TCP_CONGESTION, unpacedAlgorithm)
	if err != nil {
		return ""
	}
	return name
}

// pace gives an accepted connection from another machine the algorithm that its
// listening socket had before unpace.
func pace(fd int, peer netip.AddrPort, before string) {
	if before == "" || isWithinMachine(fd, peer) {
		return
	}
	// The administrator may have chosen another one for the peer's route.
	name, err := unix.GetsockoptString(fd, unix.IPPROTO_TCP, unix.TCP_CONGESTION)
	if err == nil && name == unpacedAlgorithm {
		_ = unix.SetsockoptString(fd, unix.IPPROTO_TCP, unix.TCP_CONGESTION, before) // it was allowed
	}
}

// isWithinMachine reports whether a connection's peer is on this machine: it came by
// loopback, or from the very address that it went to.
func isWithinMachine(fd int, peer netip.AddrPort) bool {
	if peer.Addr().IsLoopback() {
		return true
	}
	name, err := unix.Getsockname(fd)
	return err == nil && addressOf(name).Addr() == peer.Addr()
}
