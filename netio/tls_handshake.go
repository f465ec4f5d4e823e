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

// handshakeBytesMax bounds what a peer sends in a handshake, and so the memory of one. Java allows
// 32 KiB for a chain of certificates.
const handshakeBytesMax = 40 << 10

// Why a handshake fails, beside what crypto/tls says.
var (
	errNoTLS             = errors.New("the node was started without certificates")
	errHandshakeTooLarge = fmt.Errorf("the peer sent more than %d bytes", handshakeBytesMax)
)

// TLS has the certificates and settings that env.Options.TLS names. Any thread may call it, and
// it must not wait. It is asked for each connection, so that certificates can change.
type TLS interface {
	// Server is for accepting a connection. While it returns nil without an error, clients wait.
	Server(name string) (*tls.Config, error)
	// Client is for dialling a host.
	Client(name, host string) (*tls.Config, error)
}

// handshake is a connected socket on its way to being a conn. crypto/tls cannot be interrupted in
// a handshake, so that runs on a goroutine, which reads and writes the socket itself and is woken
// by the shard. Until the goroutine has ended, nobody else may close the socket.
type handshake struct {
	conn  *conn
	token token
	// done is called once, on the shard. After an error the socket is no longer the conn's.
	done func(err error)
	// early is called for the socket's events before start.
	early func(events uint32)
	// aborted is why the shard gave it up.
	aborted error
	over    bool

	// wake has a value after an event of the socket, and is nil before start. cancel is closed by
	// abort. The goroutine computes only while it has a value in processor.
	wake, cancel, processor chan struct{}
	// waitsSince is when the goroutine first waited for the peer, counted from Node.start; zero
	// while it is not waiting.
	waitsSince atomic.Int64
	// firstWait and received belong to the goroutine.
	firstWait time.Duration
	received  int
}

// watch has the shard report the socket's events, and end the handshake when the shard ends.
func (h *handshake) watch() (err error) {
	const events = eventRead | eventWrite | eventPeerClosed | edgeTriggered
	configureSocket(h.conn.fd)
	h.token, err = h.conn.shard.poller.add(h.conn.fd, events, h)
	return err
}

func (h *handshake) ready(events uint32) {
	if h.wake == nil {
		h.early(events)
		return
	}
	select {
	case h.wake <- struct{}{}:
	default:
	}
}

// start runs the handshake. Those with the same processor compute one at a time.
func (h *handshake) start(config *tls.Config, processor chan struct{}) {
	c := h.conn
	h.wake, h.cancel, h.processor = make(chan struct{}, 1), make(chan struct{}), processor
	e := &encryption{conn: c, handshake: h}
	if c.home != nil {
		e.tls = tls.Server(transport{e}, config)
	} else {
		e.tls = tls.Client(transport{e}, config)
	}
	c.shard.node.helpers.Go(func() { // ends with the handshake, which abort cuts short
		h.processor <- struct{}{}
		err := e.tls.Handshake()
		if state := e.tls.ConnectionState(); err == nil && len(state.VerifiedChains) > 0 {
			e.subject, err = subjectName(state.PeerCertificates[0].RawSubject)
			e.verified = true
		}
		<-h.processor
		e.handshake = nil
		if !c.shard.Post(func() { c.encryption = e; h.finish(err) }) {
			closeSocket(c.fd)
		}
	})
}

// abort ends the handshake: at once, or when its goroutine has noticed.
func (h *handshake) abort(why error) {
	if h.over || h.aborted != nil {
		return
	}
	h.aborted = why
	if h.wake == nil {
		h.finish(why)
	} else {
		close(h.cancel)
	}
}

func (h *handshake) finish(err error) {
	c := h.conn
	h.over = true
	c.shard.poller.remove(h.token, c.fd)
	if h.aborted != nil {
		err = h.aborted
	} else if c.shard.closing {
		err = env.ErrClosed
	}
	if err != nil {
		if h.aborted == nil || errors.Is(err, errNotTLS) {
			c.shard.linger(c.fd) // a reset would overtake the alert that tells the peer why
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

// read is called by the goroutine.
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

// write is called by the goroutine.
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

// wait returns nil when a system call that failed is worth another try.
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
	h.waitsSince.Store(int64(h.firstWait))
	<-h.processor
	select {
	case <-h.wake:
	case <-h.cancel:
		err = env.ErrClosed
	}
	h.waitsSince.Store(0)
	h.processor <- struct{}{}
	return err
}

// dialTLS does the handshake of a dialled socket. On an error, or when the task is cancelled,
// nothing is left of the socket.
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
