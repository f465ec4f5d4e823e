package rawconn

import (
	"cmp"
	"errors"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// queuedBytesMax is the amount of queued request data that triggers a write.
const queuedBytesMax = 16 << 10

// Handler processes a response frame on the pipeline's goroutine. It must not retain the frame. An
// error stops the pipeline.
type Handler func(frame []byte) error

// Pipeline keeps several requests in flight on a Conn. Only one goroutine may call its methods.
type Pipeline struct {
	conn *Conn
	// pending holds the handlers of the requests in flight, in request order.
	pending chan Handler
	// done is closed when the receiver exits. err is its error, or nil after a clean Close.
	done chan struct{}
	err  error
}

// NewPipeline takes ownership of conn. Sending blocks while inFlight requests are pending.
func NewPipeline(conn *Conn, inFlight int) *Pipeline {
	p := &Pipeline{conn: conn, pending: make(chan Handler, inFlight), done: make(chan struct{})}
	go p.receive() // exits on Close or on the first error
	return p
}

func (p *Pipeline) receive() {
	defer close(p.done)
	for handle := range p.pending {
		var frame []byte
		if frame, p.err = p.conn.Receive(); p.err == nil {
			p.err = handle(frame)
		}
		if p.err != nil {
			p.conn.Close() // unblocks the sender
			return
		}
	}
}

// Call sends a request and waits until its handler has returned.
func (p *Pipeline) Call(request kmsg.Request, handle Handler) error {
	result := make(chan error, 1)
	if err := p.Send(request, func(frame []byte) error {
		err := handle(frame)
		result <- err
		return err
	}); err != nil {
		return err
	}
	select {
	case err := <-result:
		return err
	case <-p.done:
		return p.err
	}
}

// Send writes a request without waiting for its response.
func (p *Pipeline) Send(request kmsg.Request, handle Handler) error {
	if err := p.Queue(request, handle); err != nil {
		return err
	}
	return p.flush()
}

// Queue is like Send, but may defer the write until a later call. Small requests then share a
// system call, which would otherwise cost the client more than the request costs the broker.
func (p *Pipeline) Queue(request kmsg.Request, handle Handler) error {
	if err := p.conn.queue(request); err != nil {
		return err
	}
	select {
	case p.pending <- handle:
	case <-p.done:
		return p.err
	}
	if len(p.pending) < cap(p.pending) && len(p.conn.queued) < queuedBytesMax {
		return nil
	}
	return p.flush()
}

func (p *Pipeline) flush() error {
	if err := p.conn.flush(); err != nil {
		<-p.done // the receiver's error is the root cause
		return errors.Join(p.err, err)
	}
	return nil
}

// Close waits for the outstanding responses and closes the connection.
func (p *Pipeline) Close() error {
	err := p.flush()
	close(p.pending)
	<-p.done
	return errors.Join(cmp.Or(err, p.err), p.conn.Close())
}
