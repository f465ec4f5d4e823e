package live

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"slices"
	"syscall"

	"odradek/jepsen/process"
)

// ownerOf returns the process among pids that holds the other end of a loopback connection, or 0.
func ownerOf(c net.Conn, pids []int) int {
	inode := inodeOf(c.RemoteAddr().(*net.TCPAddr), c.LocalAddr().(*net.TCPAddr))
	if inode == 0 {
		return 0
	}
	socket := fmt.Sprintf("socket:[%d]", inode)
	for _, pid := range pids {
		if slices.Contains(process.OpenFiles(pid), socket) {
			return pid
		}
	}
	return 0
}

// checkOwners verifies that ownerOf works on this kernel. Without ownerOf, the proxies in relay.go
// could not tell which node opened a connection, and a network partition would block nothing.
func checkOwners() error {
	listener, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		return err
	}
	defer listener.Close()
	c, err := net.Dial("tcp4", listener.Addr().String())
	if err != nil {
		return err
	}
	defer c.Close()
	if inodeOf(c.LocalAddr().(*net.TCPAddr), c.RemoteAddr().(*net.TCPAddr)) == 0 {
		return errors.New("network partitions require a kernel with sock_diag(7) for TCP")
	}
	return nil
}

// inodeOf returns the inode of an IPv4 TCP socket, or 0 if no process holds it. It queries the
// kernel as described in sock_diag(7). The messages have these fields, with sizes in bytes:
//
//	request  header 16 | family 1 | protocol 1 | 2 | states 4 | ports 4 | addresses 32 | 4 | cookie 8
//	response header 16 | 68 | inode 4
func inodeOf(from, to *net.TCPAddr) uint32 {
	const sockDiagByFamily = 20
	fd, err := syscall.Socket(syscall.AF_NETLINK, syscall.SOCK_DGRAM|syscall.SOCK_CLOEXEC,
		syscall.NETLINK_INET_DIAG)
	if err != nil {
		return 0
	}
	defer syscall.Close(fd)
	request, native := make([]byte, 72), binary.NativeEndian
	native.PutUint32(request, uint32(len(request)))
	native.PutUint16(request[4:], sockDiagByFamily)
	native.PutUint16(request[6:], syscall.NLM_F_REQUEST)
	request[16], request[17] = syscall.AF_INET, syscall.IPPROTO_TCP
	binary.BigEndian.PutUint16(request[24:], uint16(from.Port))
	binary.BigEndian.PutUint16(request[26:], uint16(to.Port))
	copy(request[28:], from.IP.To4())
	copy(request[44:], to.IP.To4())
	native.PutUint64(request[64:], 1<<64-1) // no cookie
	if _, err := syscall.Write(fd, request); err != nil {
		return 0
	}
	response := make([]byte, 1024)
	n, err := syscall.Read(fd, response)
	if err != nil || n < 88 || native.Uint16(response[4:]) != sockDiagByFamily {
		return 0
	}
	return native.Uint32(response[84:])
}
