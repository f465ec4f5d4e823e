package netio

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

// handshakeBytesMax bounds the bytes received in a handshake, and thus its memory. Java allows 32
// KiB for a certificate chain.
const handshakeBytesMax = 40 << 10

// Handshake errors in addition to those of crypto/tls.
var (
	errNoTLS             = errors.New("the node was started without certificates")
	errHandshakeTooLarge = fmt.Errorf("the peer sent more than %d bytes", handshakeBytesMax)
)

// TLS provides the certificates and settings named by env.Options.TLS. Its methods must be safe for
// concurrent use and must not block. They are called for each connection, so certificates can
// change at run time.
type TLS interface {
	// Server returns the configuration for an accepted connection. While it returns nil without an
	// error, clients stay queued.
	Server(name string) (*tls.Config, error)
	// Client returns the configuration for dialling host.
	Client(name, host string) (*tls.Config, error)
}

// handshake is a TLS handshake in progress. crypto/tls cannot suspend a handshake, so it runs on a
// goroutine that reads and writes the socket directly and is woken by the shard. The shard must not
// close the socket until the goroutine has exited.
type handshake struct {
	conn  *conn
	token token
	// done is called once, on the shard. After an error, conn no longer owns the socket.
	done func(err error)
	// beforeStart handles the socket's events until start is called.
	beforeStart func(events uint32)
	// aborted is the reason passed to abort.
	aborted  error
	finished bool

	// wake signals a socket event, and is nil before start. cancel is closed by abort. cpu is a
	// semaphore that the goroutine holds while it computes.
	wake, cancel, cpu chan struct{}
	// waitingSince is the time at which the goroutine first waited for the peer, relative to
	// Node.start. It is zero while the goroutine is not waiting.
	waitingSince atomic.Int64
	// firstWait and received belong to the goroutine.
	firstWait time.Duration
	received  int
}

// watch registers the socket with the poller. Registration also ensures that the shard aborts the
// handshake at shutdown.
func (h *handshake) watch() (err error) {
	const events = eventRead | eventWrite | eventPeerClosed | edgeTriggered
	configureSocket(h.conn.fd)
	h.token, err = h.conn.shard.poller.add(h.conn.fd, events, h)
	return err
}

func (h *handshake) ready(events uint32) {
	if h.wake == nil {
		h.beforeStart(events)
		return
	}
	select {
	case h.wake <- struct{}{}:
	default:
	}
}

// start launches the handshake goroutine. Handshakes that share the cpu semaphore compute one at a
// time.
func (h *handshake) start(config *tls.Config, cpu chan struct{}) {
	c := h.conn
	h.wake, h.cancel, h.cpu = make(chan struct{}, 1), make(chan struct{}), cpu
	e := &encryption{conn: c, handshake: h}
	if c.listener != nil {
		e.tls = tls.Server(transport{e}, config)
	} else {
		e.tls = tls.Client(transport{e}, config)
	}
	c.shard.node.helpers.Go(func() { // exits when the handshake completes or is aborted
		h.cpu <- struct{}{}
		err := e.tls.Handshake()
		if state := e.tls.ConnectionState(); err == nil && len(state.VerifiedChains) > 0 {
			e.subject, err = subjectName(state.PeerCertificates[0].RawSubject)
			e.verified = true
		}
		<-h.cpu
		e.handshake = nil
		if !c.shard.Post(func() { c.encryption = e; h.finish(err) }) {
			closeSocket(c.fd)
		}
	})
}

// abort fails the handshake: immediately if it has not started, and otherwise when its goroutine
// exits.
func (h *handshake) abort(reason error) {
	if h.finished || h.aborted != nil {
		return
	}
	h.aborted = reason
	if h.wake == nil {
		h.finish(reason)
	} else {
		close(h.cancel)
	}
}

func (h *handshake) finish(err error) {
	c := h.conn
	h.finished = true
	c.shard.poller.remove(h.token, c.fd)
	if h.aborted != nil {
		err = h.aborted
	} else if c.shard.closing {
		err = env.ErrClosed
	}
	if err != nil {
		if h.aborted == nil || errors.Is(err, errNotTLS) {
			c.shard.linger(c.fd) // closing now could send a reset that overtakes the TLS alert
		} else {
			closeSocket(c.fd)
		}
		c.shard.node.handshakeFailed(c, err)
		c.shard.node.handshakesFailed.Add(1)
	} else {
		c.shard.node.handshakesSucceeded.Add(1)
	}
	h.done(err)
}

// read reads from the socket, blocking the handshake goroutine until data arrives.
func (h *handshake) read(into []byte) (int, error) {
	if h.received >= handshakeBytesMax {
		return 0, errHandshakeTooLarge
	}
	for {
		n, errno := rawRead(h.conn.fd, into)
		if errno == 0 && n == 0 {
			return 0, io.EOF
		}
		if errno == 0 {
			h.received += n
			return n, nil
		}
		if err := h.wait(errno); err != nil {
			return 0, err
		}
	}
}

// write writes to the socket, blocking the handshake goroutine until all bytes are sent.
func (h *handshake) write(bytes []byte) (sent int, err error) {
	for sent < len(bytes) && err == nil {
		n, errno := rawWrite(h.conn.fd, bytes[sent:])
		if errno == 0 {
			sent += n
		} else {
			err = h.wait(errno)
		}
	}
	return sent, err
}

// wait handles a failed system call, blocking after EAGAIN. It returns nil if the call should be
// retried.
func (h *handshake) wait(errno unix.Errno) (err error) {
	if errno == unix.EINTR {
		return nil
	}
	if errno != unix.EAGAIN {
		return causeOf(errno)
	}
	if h.firstWait == 0 {
		h.firstWait = time.Since(h.conn.shard.node.start)
	}
	h.waitingSince.Store(int64(h.firstWait))
	<-h.cpu
	select {
	case <-h.wake:
	case <-h.cancel:
		err = env.ErrClosed
	}
	h.waitingSince.Store(0)
	h.cpu <- struct{}{}
	return err
}

// dialTLS performs the client handshake on a dialled socket. The socket is closed if the handshake
// fails or the task is cancelled.
func (s *Shard) dialTLS(t *task.Task, c *conn, to env.Address, deadline kafka.Instant) error {
	var result task.Future[struct{}]
	succeeded, taken := false, false
	h := &handshake{conn: c, done: func(err error) {
		succeeded = err == nil
		result.Resolve(struct{}{}, err)
	}}
	config, err := s.node.clientConfig(c.options.TLS, to)
	if err == nil {
		err = h.watch()
	}
	if err != nil {
		closeSocket(c.fd)
		return err
	}
	defer func() {
		h.abort(env.ErrClosed)
		if succeeded && !taken {
			closeSocket(c.fd)
		}
	}()
	h.start(config, make(chan struct{}, 1))
	_, err = result.Await(t, deadline, "a TLS handshake")
	switch {
	case errors.Is(err, task.ErrDeadline):
		return env.ErrTimedOut
	case isHangUp(err):
		return env.ErrReset
	case err != nil:
		return fmt.Errorf("%w: %w", env.ErrHandshake, err)
	}
	taken = true
	return nil
}

func (n *Node) clientConfig(name string, to env.Address) (*tls.Config, error) {
	if n.tls == nil {
		return nil, errNoTLS
	}
	host, _, err := splitAddress(to)
	if err != nil {
		return nil, err
	}
	if host == "" {
		host = "localhost"
	}
	return n.tls.Client(name, host)
}

// isHangUp reports whether the peer closed the connection without an alert.
func isHangUp(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) ||
		errors.Is(err, env.ErrReset)
}
