package objectstore

import (
	"context"
	"io"
	"net"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"odradek/core/env"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
)

// slowBackend takes one step per second for a minute. The key "stalls" then hangs.
type slowBackend struct{ backend }

func (slowBackend) get(ctx context.Context, q env.GetRequest) (env.Object, error) {
	for range 60 {
		//tidy:allow sleeping-test the time is virtual
		time.Sleep(time.Second)
		progressOf(ctx).step()
	}
	if q.Key == "stalls" {
		<-ctx.Done()
	}
	return env.Object{}, nil
}

func TestIdleTimeoutMeasuresProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const idle = 10 * time.Second
		s := &Store{backend: slowBackend{}, slots: make(chan struct{}, 1)}
		run(t, s, func(main *task.Task, objects env.ObjectStore) {
			q := env.GetRequest{Key: "a", Deadline: main.Now().Plus(idle), IdleTimeout: idle}
			task.Each(main, "a queued request", 3, 3, func(own *task.Task, _ int) {
				_, err := objects.Get(own, q)
				expect(t, err, nil, "")
			})
			began := main.Now()
			q.Key, q.Deadline = "stalls", began.Plus(idle)
			_, err := objects.Get(main, q)
			expect(t, err, env.ErrUnavailable, "no progress for 10s")
			if took := main.Now().Since(began); took.Truncate(idle) != time.Minute+idle {
				t.Errorf("the stalled request failed after %v", took)
			}
		})
	})
}

func TestBackendsReportProgress(t *testing.T) {
	const size = 2 * firstSyncBytes
	for _, s := range []*Store{openPath(t, t.TempDir()), open(t, serve(t, fakeS3(t)))} {
		p := &progress{all: new(atomic.Int64)}
		ctx := context.WithValue(t.Context(), progressKey{}, p)
		check := func(_ any, err error) {
			t.Helper()
			if steps := p.steps.Swap(0); err != nil || steps == 0 {
				t.Errorf("%s: %d steps, %v", s.url, steps, err)
			}
		}
		check(s.backend.put(ctx, env.PutRequest{Key: "a", Data: make([]byte, size)}))
		check(s.backend.get(ctx, env.GetRequest{Key: "a", BytesMax: size}))
		check(s.backend.getRange(ctx, env.RangeRequest{Key: "a", Length: size}))
		if _, isBucket := s.backend.(*bucket); isBucket && p.socket == nil {
			t.Error("the socket of the upload was not watched")
		}
	}
}

func TestDrainingSendQueueIsProgress(t *testing.T) {
	listener := suite.Must(net.Listen("tcp", "127.0.0.1:0"))
	defer listener.Close()
	sender := suite.Must(net.Dial("tcp", listener.Addr().String()))
	defer sender.Close()
	receiver := suite.Must(listener.Accept())
	defer receiver.Close()
	p := &progress{all: new(atomic.Int64), socket: socketOf(sender)}
	p.started.Store(true)
	written := 0
	suite.NoError(t, p.socket.Control(func(fd uintptr) {
		for n := 0; n >= 0; n, _ = syscall.Write(int(fd), make([]byte, stepBytes)) {
			written += n // until the buffers are full
		}
	}))
	before := p.position()
	suite.Must(io.CopyN(io.Discard, receiver, int64(written)))
	if p.position() == before {
		t.Errorf("sending %d buffered bytes was no progress", written)
	}
}
