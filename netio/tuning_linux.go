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

// TCP tuning.
const (
	// pacedAlgorithm is the name prefix of the congestion controls that pace, that is, spread out
	// packets with a timer. Pacing is useless on loopback, where a timer per 64 KiB quadruples the CPU
	// cost of a fetch. Local connections therefore use unpacedAlgorithm, which is available to every
	// user on every kernel.
	//
	// Limiting the send buffer instead, as Apache Kafka does, would also slow distant consumers.
	pacedAlgorithm   = "bbr"
	unpacedAlgorithm = "reno"
	// segmentsPerBuffer is the number of TCP segments that a send buffer should hold. A receiver
	// acknowledges every second segment immediately, but delays the ACK of a single segment by 40 ms.
	// That throttles a sender whose buffer holds only one segment. A buffer that holds enough loopback
	// segments, which are the largest, is large enough for any interface.
	segmentsPerBuffer    = 4
	loopbackSegmentBytes = 64 << 10
	// segmentBytesMin and segmentBytesMax bound TCP_MAXSEG. The minimum is Ethernet's segment size,
	// because less would slow real networks. The kernel rejects values above the maximum.
	segmentBytesMin = 1460
	segmentBytesMax = 32767
	// sendBufferLimits is the sysctl with the minimum, initial and maximum size of autotuned send
	// buffers.
	sendBufferLimits = "/proc/sys/net/ipv4/tcp_wmem"
	// explicitBufferLimit is the sysctl with the largest SO_SNDBUF, which the kernel doubles.
	explicitBufferLimit = "/proc/sys/net/core/wmem_max"
	// autotunedBufferBytes is the kernel's default maximum for autotuned send buffers.
	autotunedBufferBytes = 4 << 20
	// distantBufferBytes is the largest SO_SNDBUF that growSendBuffer requests, for connections with
	// a round-trip time of at least distantMicroseconds.
	distantBufferBytes  = 16 << 20
	distantMicroseconds = 10_000
)

// setBuffers applies the configured buffer sizes before connect or listen. Accepted sockets inherit
// them.
func setBuffers(fd int, options *env.Options) {
	// The kernel clamps the sizes, so these calls cannot fail.
	if options.SendBufferBytes > 0 {
		_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_SNDBUF, options.SendBufferBytes)
	}
	if options.ReceiveBufferBytes > 0 {
		_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_RCVBUF, options.ReceiveBufferBytes)
	}
	if bufferMax := sendBufferMax(fd, options); bufferMax/segmentsPerBuffer < loopbackSegmentBytes {
		size := min(max(bufferMax/segmentsPerBuffer, segmentBytesMin), segmentBytesMax)
		_ = unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_MAXSEG, size) // best effort
	}
}

// sendBufferMax returns the maximum size of a socket's send buffer in bytes.
func sendBufferMax(fd int, options *env.Options) int {
	if options.SendBufferBytes > 0 {
		if size, err := unix.GetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_SNDBUF); err == nil {
			return size
		}
		return options.SendBufferBytes
	}
	return lastNumber(sendBufferLimits, autotunedBufferBytes)
}

// growSendBuffer enlarges the full send buffer of a high-latency connection, because a connection
// sends at most one buffer per round trip. It acts once autotuning has reached its default maximum,
// and only if the system allows a larger explicit size. It reports whether later calls would have
// no effect.
func growSendBuffer(fd socket) (final bool) {
	size, err := unix.GetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_SNDBUF)
	if err != nil || size < autotunedBufferBytes {
		return false
	}
	info, err := unix.GetsockoptTCPInfo(fd, unix.IPPROTO_TCP, unix.TCP_INFO)
	if err != nil || info.Min_rtt < distantMicroseconds {
		return false
	}
	allowed := min(lastNumber(explicitBufferLimit, 0), distantBufferBytes)
	if 2*allowed > lastNumber(sendBufferLimits, autotunedBufferBytes) {
		_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_SNDBUF, allowed) // best effort
	}
	return true
}

// lastNumber returns the last field of a sysctl file, or fallback if it is unreadable.
func lastNumber(path string, fallback int) int {
	text, err := os.ReadFile(path)
	if fields := strings.Fields(string(text)); err == nil && len(fields) > 0 {
		if n, err := strconv.Atoi(fields[len(fields)-1]); err == nil {
			return n
		}
	}
	return fallback
}

// unpace disables pacing and returns the previous congestion control, or "" if it is unchanged.
// Call it before connect or listen: an established connection keeps its pacing timer.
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

// pace restores the original congestion control for a connection from another machine.
func pace(fd int, peer netip.AddrPort, before string) {
	if before == "" || isLocalPeer(fd, peer) {
		return
	}
	// Restore it only if the socket still has unpacedAlgorithm: the administrator may have set a
	// different algorithm for the peer's route.
	name, err := unix.GetsockoptString(fd, unix.IPPROTO_TCP, unix.TCP_CONGESTION)
	if err == nil && name == unpacedAlgorithm {
		_ = unix.SetsockoptString(fd, unix.IPPROTO_TCP, unix.TCP_CONGESTION, before) // best effort
	}
}

// isLocalPeer reports whether the peer has a loopback address or the connection's local address.
func isLocalPeer(fd int, peer netip.AddrPort) bool {
	if peer.Addr().IsLoopback() {
		return true
	}
	name, err := unix.Getsockname(fd)
	return err == nil && addressOf(name).Addr() == peer.Addr()
}
