package netio_test

import (
	"bytes"
	"errors"
	"net"
	"sync"
	"testing"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

// lendingHandler receives frames into its own buffer.
type lendingHandler struct {
	funcHandler
	buffer   []byte
	progress func(prefix []byte)
}

func (d *lendingHandler) FrameBuffer(size int) []byte { return d.buffer[:size] }

func (d *lendingHandler) FrameProgress(prefix []byte) { d.progress(prefix) }

// The sender sends the rest of a frame only after the connection handler (an
// env.StreamingConnHandler) has seen the frame's first part. The sender then closes the connection
// in the middle of a second frame.
func TestStreamingHandlerSeesIncompleteFrames(t *testing.T) {
	const firstPart = 100_000
	payload := bytes.Repeat([]byte("0123456"), 50_000)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	seen := make(chan struct{})
	go func() { // errors are ignored: they fail the checks below
		if c, err := l.Accept(); err == nil {
			frame := framed(payload)
			_, _ = c.Write(frame[:4+firstPart])
			<-seen
			_, _ = c.Write(append(frame[4+firstPart:], frame[:firstPart]...))
			_ = c.Close()
		}
	}()
	runOnNode(t, func(tk *task.Task, w *env.World) {
		var ended task.Future[int]
		frames, resume := 0, sync.OnceFunc(func() { close(seen) })
		handler := &lendingHandler{buffer: make([]byte, len(payload)), progress: func(prefix []byte) {
			if !bytes.HasPrefix(payload, prefix) {
				t.Errorf("the first %d bytes differ", len(prefix))
			}
			if len(prefix) == firstPart {
				resume()
			}
		}}
		handler.received = func(_ env.Conn, f *env.Frame) {
			if frames++; !bytes.Equal(f.Payload, payload) || &f.Payload[0] != &handler.buffer[0] {
				t.Error("the frame was not read into the door's buffer")
			}
			f.Release()
		}
		handler.closed = func(_ env.Conn, cause error) { ended.Resolve(frames, cause) }
		options := env.Options{FrameBytesMax: len(payload)}
		_, err := w.Network.Dial(tk, env.Address(l.Addr().String()), options, handler, kafka.Never)
		if err != nil {
			t.Error(err)
		} else if n, err := ended.Await(tk, kafka.Never, "EOF"); n != 1 || !errors.Is(err, env.ErrReset) {
			t.Errorf("received %d frames and then %v, want 1 and a reset", n, err)
		}
	})
}
