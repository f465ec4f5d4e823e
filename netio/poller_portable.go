//go:build !linux || portable

package netio

import (
	"fmt"
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

// Readiness events. eventFailed is reported even if not requested. Events are level-triggered by
// default.
const (
	eventRead = 1 << iota
	eventWrite
	eventPeerClosed
	eventFailed
	edgeTriggered
)

// poller builds level-triggered events on the Go runtime's network poller. Goroutines only signal
// that a source may have changed. The shard then checks the source, and checks it again in every
// turn until it is no longer ready. Idle sources add no work to a turn.
type poller struct {
	registry
	events []event
	// wakeup holds a value after a signal or an interrupt.
	wakeup chan struct{}
	// descriptors are the duplicates made by addDescriptor.
	descriptors []socket

	mutex sync.Mutex
	// queue holds the registrations that the next poll checks. poll swaps it with spare to avoid
	// allocating.
	queue, spare []*registration
}

type event struct {
	token  token
	events uint32
}

// source is a connection or a listening socket.
type source interface {
	// attach directs all further signals to r.
	attach(r *registration)
	// readiness returns the current events, without blocking.
	readiness(requested uint32) uint32
}

// registration connects a source to a poller.
type registration struct {
	poller    *poller
	source    source
	token     token
	requested uint32
	queued    atomic.Bool
}

// signal schedules a check of the source. Any goroutine may call it, and r may be nil.
func (r *registration) signal() {
	if r == nil || r.queued.Swap(true) {
		return
	}
	p := r.poller
	p.mutex.Lock()
	p.queue = append(p.queue, r)
	p.mutex.Unlock()
	p.wake()
}

func newPoller() (*poller, error) { return &poller{wakeup: make(chan struct{}, 1)}, nil }

func (p *poller) close() {
	for _, fd := range p.descriptors {
		closeSocket(fd)
	}
}

// add starts delivering the given events of a source to h.
func (p *poller) add(s source, events uint32, h handler) (token, error) {
	r := &registration{poller: p, source: s, token: p.register(h), requested: events}
	s.attach(r)
	r.signal()
	return r.token, nil
}

// addDescriptor implements Shard.Watch. It watches a duplicate until the poller is closed.
func (p *poller) addDescriptor(fd int, h handler) error {
	duplicate, err := unix.FcntlInt(uintptr(fd), unix.F_DUPFD_CLOEXEC, 0)
	if err != nil {
		return fmt.Errorf("watch descriptor %d: %w", fd, err)
	}
	file := os.NewFile(uintptr(duplicate), "watched")
	if err := file.SetReadDeadline(time.Time{}); err != nil {
		_ = file.Close() // the duplicate was never used, so no data is lost
		return fmt.Errorf("watch descriptor %d: it must be non-blocking and pollable: %w", fd, err)
	}
	s := newSocket(file)
	p.descriptors = append(p.descriptors, s)
	_, err = p.add(watchedDescriptor{s}, eventRead|edgeTriggered, h)
	return err
}

// watchedDescriptor is a source that need not support socket calls.
type watchedDescriptor struct{ socket }

func (w watchedDescriptor) readiness(uint32) uint32 {
	ready, _ := w.call(func(fd int) (int, error) { // 0 after an error
		return unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, 0)
	})
	if ready == 0 {
		return 0
	}
	return eventRead
}

// change replaces the requested events.
func (p *poller) change(_ token, fd socket, events uint32) {
	r := fd.registration.Load()
	r.requested = events
	r.signal()
}

// detach stops the signals of an unregistered socket.
func (p *poller) detach(fd socket) { fd.registration.Store(nil) }

// event returns an event of the last poll or sleep.
func (p *poller) event(i int) (token, uint32) { return p.events[i].token, p.events[i].events }

// poll returns the number of events that are ready now.
func (p *poller) poll() int {
	runtime.Gosched() // a busy shard must not starve the goroutines that signal it
	p.mutex.Lock()
	due := p.queue
	p.queue, p.spare = p.spare[:0], due
	p.mutex.Unlock()
	p.events = p.events[:0]
	for _, r := range due {
		if p.slots[r.token.slot].generation != r.token.generation {
			continue
		}
		r.queued.Store(false) // clear before checking, so that a concurrent signal is not lost
		if events := r.source.readiness(r.requested); events != 0 {
			p.events = append(p.events, event{r.token, events})
			if r.requested&edgeTriggered == 0 {
				r.signal()
			}
		}
	}
	clear(due)
	return len(p.events)
}

// sleep waits for events for at most the given duration. It may return early.
func (p *poller) sleep(duration time.Duration) int {
	var timeout <-chan time.Time
	if duration != forever {
		timeout = time.After(duration)
	}
	select {
	case <-p.wakeup:
	case <-timeout:
	}
	return p.poll()
}

func (p *poller) wake() {
	select {
	case p.wakeup <- struct{}{}:
	default:
	}
}

// interrupter lets any goroutine interrupt a poller's sleep.
type interrupter struct{ poller *poller }

func (i *interrupter) open(p *poller) error {
	i.poller = p
	return nil
}

func (i *interrupter) interrupt() { i.poller.wake() }

func (i *interrupter) close() {}
