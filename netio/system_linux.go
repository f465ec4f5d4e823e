//go:build !portable

package netio

import (
	"fmt"
	"runtime"
	"unsafe"

	"golang.org/x/sys/unix"
)

// The system calls below cannot block, so they use RawSyscall. That avoids the Go scheduler's
// bookkeeping, and keeps it from handing the shard's P (processor) to another thread during a slow
// call.

func rawRead(fd int, into []byte) (int, unix.Errno) {
	n, _, errno := unix.RawSyscall(unix.SYS_READ, uintptr(fd),
		uintptr(unsafe.Pointer(unsafe.SliceData(into))), uintptr(len(into)))
	return int(n), errno
}

func rawSend(fd int, bytes []byte, flags int) (int, unix.Errno) {
	n, _, errno := unix.RawSyscall6(unix.SYS_SENDTO, uintptr(fd),
		uintptr(unsafe.Pointer(unsafe.SliceData(bytes))), uintptr(len(bytes)),
		uintptr(flags), 0, 0)
	return int(n), errno
}

func rawSendMessage(fd int, message *unix.Msghdr, flags int) (int, unix.Errno) {
	n, _, errno := unix.RawSyscall(unix.SYS_SENDMSG, uintptr(fd),
		uintptr(unsafe.Pointer(message)), uintptr(flags))
	return int(n), errno
}

// rawSendfile advances *position by the number of bytes sent.
func rawSendfile(socket, file int, position *int64, length int) (int, unix.Errno) {
	n, _, errno := unix.RawSyscall6(unix.SYS_SENDFILE, uintptr(socket), uintptr(file),
		uintptr(unsafe.Pointer(position)), uintptr(length), 0, 0)
	return int(n), errno
}

// rawDrop discards up to len(scratch) received bytes without copying them.
func rawDrop(fd int, scratch []byte) (int, unix.Errno) {
	n, _, errno := unix.RawSyscall6(unix.SYS_RECVFROM, uintptr(fd),
		uintptr(unsafe.Pointer(unsafe.SliceData(scratch))), uintptr(len(scratch)),
		unix.MSG_TRUNC, 0, 0)
	return int(n), errno
}

func rawEpollWait(epoll int, events []unix.EpollEvent) (int, unix.Errno) {
	n, _, errno := unix.RawSyscall6(unix.SYS_EPOLL_PWAIT, uintptr(epoll),
		uintptr(unsafe.Pointer(unsafe.SliceData(events))), uintptr(len(events)), 0, 0, 0)
	return int(n), errno
}

func rawEpollModify(epoll, fd int, event *unix.EpollEvent) unix.Errno {
	_, _, errno := unix.RawSyscall6(unix.SYS_EPOLL_CTL, uintptr(epoll),
		unix.EPOLL_CTL_MOD, uintptr(fd), uintptr(unsafe.Pointer(event)), 0, 0)
	return errno
}

// rawSystemCalls is true if a shard holds its P during system calls.
const rawSystemCalls = true

const mapFlags = unix.MAP_PRIVATE | unix.MAP_ANON | unix.MAP_NORESERVE

func adviseHugePages(memory []byte) {
	_ = unix.Madvise(memory, unix.MADV_HUGEPAGE) // small pages work too
}

// dedicateThread gives the calling shard an OS thread of its own.
func dedicateThread(shard int) {
	runtime.LockOSThread() // never unlocked: the thread exits with the shard
	nameThread(fmt.Sprintf("shard-%d", shard))
}

// nameThread sets the name that ps and top show.
func nameThread(name string) {
	if unix.Gettid() == unix.Getpid() {
		return // renaming the main thread would rename the process
	}
	bytes := append([]byte("odradek/"+name), 0)
	_ = unix.Prctl(unix.PR_SET_NAME, uintptr(unsafe.Pointer(&bytes[0])), 0, 0, 0) // cosmetic
}
