//go:build !portable

package netio

import (
	"fmt"
	"sync"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"odradek/core/assert"
)

// eventsPerPoll is the maximum number of events from one epoll_wait. Connections that wait in a
// rotation are reported again, so a low value would hide the events of the others.
const eventsPerPoll = 4096

// Readiness events. eventFailed is reported even if not requested. Events are level-triggered by
// default.
const (
	eventRead       = unix.EPOLLIN
	eventWrite      = unix.EPOLLOUT
	eventPeerClosed = unix.EPOLLRDHUP
	eventFailed     = unix.EPOLLHUP | unix.EPOLLERR
	edgeTriggered   = unix.EPOLLET
)

// poller is the epoll instance of a shard.
type poller struct {
	registry
	epoll  int
	events []unix.EpollEvent
	// millisOnly is set if epoll_pwait2 is missing (before Linux 5.11) or blocked by seccomp.
	millisOnly bool
	// timeout is the argument of epoll_pwait2. It is a field because the call takes its address as a
	// uintptr, and a stack variable could move.
	timeout unix.Timespec
	idle    idleDetector
}

func newPoller() (*poller, error) {
	epoll, err := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	if err != nil {
		return nil, fmt.Errorf("create epoll instance: %w", err)
	}
	return &poller{epoll: epoll, events: make([]unix.EpollEvent, eventsPerPoll)}, nil
}

func (p *poller) close() { _ = unix.Close(p.epoll) } // an epoll descriptor has no data to lose

// add starts delivering the given events of fd to h.
func (p *poller) add(fd socket, events uint32, h handler) (token, error) {
	t := p.register(h)
	event := unix.EpollEvent{Events: events, Fd: t.slot, Pad: t.generation}
	if err := unix.EpollCtl(p.epoll, unix.EPOLL_CTL_ADD, fd, &event); err != nil {
		p.unregister(t)
		return t, fmt.Errorf("add descriptor to epoll: %w", err)
	}
	return t, nil
}

// addDescriptor implements Shard.Watch.
func (p *poller) addDescriptor(fd int, h handler) error {
	_, err := p.add(fd, eventRead|edgeTriggered, h)
	return err
}

// change replaces the requested events.
func (p *poller) change(t token, fd socket, events uint32) {
	event := unix.EpollEvent{Events: events, Fd: t.slot, Pad: t.generation}
	errno := rawEpollModify(p.epoll, fd, &event)
	assert.That(errno == 0, "epoll_ctl modifies a registered descriptor")
}

// detach removes a socket from the epoll instance, so that it can be added again.
func (p *poller) detach(fd socket) {
	_ = unix.EpollCtl(p.epoll, unix.EPOLL_CTL_DEL, fd, nil) // fails only if already detached
}

// event returns an event of the last poll or sleep.
func (p *poller) event(i int) (token, uint32) {
	e := &p.events[i]
	return token{e.Fd, e.Pad}, e.Events
}

// poll returns the number of events that are ready now.
func (p *poller) poll() int {
	n, errno := rawEpollWait(p.epoll, p.events)
	if errno != 0 {
		return 0 // EINTR: the next poll returns the events
	}
	return n
}

// sleep waits for events for at most the given duration. It may return early without any.
func (p *poller) sleep(timeout time.Duration) int {
	n, errno := p.wait(timeout)
	if !p.millisOnly && (errno == unix.ENOSYS || errno == unix.EPERM) {
		p.millisOnly = true
		n, errno = p.wait(timeout)
	}
	if errno == unix.EINTR {
		return 0
	}
	assert.That(errno == 0, "epoll_wait succeeds on a valid epoll instance")
	return n
}

func (p *poller) wait(timeout time.Duration) (int, unix.Errno) {
	call := unix.Syscall6
	if p.idle.beginSleep(time.Now()) {
		call = blockingSyscall
	} else if hasSpareProcessors() {
		call, timeout = unix.RawSyscall6, min(timeout, heldSleepMax)
	}
	events := uintptr(unsafe.Pointer(unsafe.SliceData(p.events)))
	if timeout == forever || p.millisOnly {
		millis := -1
		if timeout != forever {
			millis = int(min((timeout+time.Millisecond-1)/time.Millisecond, 1<<30))
		}
		n, _, errno := call(unix.SYS_EPOLL_PWAIT, uintptr(p.epoll), events,
			uintptr(len(p.events)), uintptr(millis), 0, 0)
		return int(n), errno
	}
	p.timeout = unix.NsecToTimespec(int64(timeout))
	n, _, errno := call(unix.SYS_EPOLL_PWAIT2, uintptr(p.epoll), events,
		uintptr(len(p.events)), uintptr(unsafe.Pointer(&p.timeout)), 0, 0)
	return int(n), errno
}

// hasSpareProcessors reports whether the process has enough Ps even if every shard keeps one.
func hasSpareProcessors() bool {
	return int(processors.Load()) >= processorsFor(int(runningShards.Load()))
}

// interrupter lets any thread interrupt a poller's sleep.
type interrupter struct {
	eventfd int
	// closing is read-locked by interrupt and locked by close, so that a late interrupt cannot write
	// to a descriptor number that has been reused.
	closing sync.RWMutex
}

// open creates the eventfd and registers it with p. The caller calls close even after an error.
func (i *interrupter) open(p *poller) (err error) {
	if i.eventfd, err = unix.Eventfd(0, unix.EFD_NONBLOCK|unix.EFD_CLOEXEC); err != nil {
		return fmt.Errorf("create eventfd: %w", err)
	}
	return p.addDescriptor(i.eventfd, handlerFunc(func() {}))
}

func (i *interrupter) interrupt() {
	one := uint64(1)
	i.closing.RLock()
	_, _, _ = unix.RawSyscall(unix.SYS_WRITE, uintptr(i.eventfd),
		uintptr(unsafe.Pointer(&one)), 8) // fails only if the shard is awake or has stopped
	i.closing.RUnlock()
}

func (i *interrupter) close() {
	i.closing.Lock()
	defer i.closing.Unlock()
	_ = unix.Close(i.eventfd) // an eventfd has no data to lose
	i.eventfd = -1
}
