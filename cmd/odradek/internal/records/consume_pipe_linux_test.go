package records

import (
	"context"
	"errors"
	"io"
	"os"
	"syscall"
	"testing"
	"time"
)

// pipeFixture is a queue on a real pipe, with a clock that the test advances.
type pipeFixture struct {
	*pipeQueue[int]
	t              *testing.T
	reader, writer *os.File
	clock          time.Time
	total          int64
	read           int
}

func newPipeFixture(t *testing.T) *pipeFixture {
	reader, writer, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { reader.Close(); writer.Close() })
	f := &pipeFixture{t: t, reader: reader, writer: writer}
	f.pipeQueue = newPipeQueue(writer, func(receipts []pipeReceipt[int]) { f.read += len(receipts) })
	f.now = func() time.Time { return f.clock }
	return f
}

func (f *pipeFixture) send(sizes ...int) {
	for _, size := range sizes {
		n, _ := f.Write(make([]byte, size))
		f.total += int64(n)
		f.track([]pipeReceipt[int]{{End: f.total}})
	}
	f.reserveNow()
}

func (f *pipeFixture) reserveNow() int {
	ctx, cancel := context.WithCancel(f.t.Context())
	cancel()
	records, err := f.reserve(ctx)
	if err != nil {
		f.t.Fatal(err)
	}
	return records
}

func (f *pipeFixture) take(bytes int) {
	if _, err := io.ReadFull(f.reader, make([]byte, bytes)); err != nil {
		f.t.Fatal(err)
	}
}

func TestOnlyWholeRecordsCount(t *testing.T) {
	for bytes, want := range map[int]int{0: 0, 9: 0, 10: 1, 19: 1, 20: 2, 5000: 2} {
		f := newPipeFixture(t)
		f.send(10, 10, 4<<20)
		f.take(bytes)
		f.reader.Close()
		if err := f.drain(t.Context()); !errors.Is(err, syscall.EPIPE) || f.read != want {
			t.Errorf("after %d bytes: %d records, %v; want %d", bytes, f.read, err, want)
		}
	}
}

func TestOtherWritersDoNotAdvanceReceipts(t *testing.T) {
	f := newPipeFixture(t)
	f.writer.WriteString("a warning\n")
	f.send(10)
	for want := range 2 {
		f.take(10)
		if f.reserveNow(); f.read != want {
			t.Errorf("got %d records, want %d", f.read, want)
		}
	}
}

func TestReserveFollowsTheReader(t *testing.T) {
	f := newPipeFixture(t)
	for i, want := range []int{1, 1, 2, 4, 8, 1, 1} {
		if got := f.reserveNow(); got != want {
			t.Fatalf("round %d: got %d, want %d", i, got, want)
		}
		for range want {
			f.send(1)
		}
		if got := f.reserveNow(); got != 0 {
			t.Fatalf("round %d: %d more records before the reader took any", i, got)
		}
		f.take(want)
		if f.reserveNow(); i >= 4 {
			f.clock = f.clock.Add(time.Second)
		}
	}
}

func TestStopCompletesTheCurrentRecord(t *testing.T) {
	const size = 4 << 20
	f := newPipeFixture(t)
	f.send(10, size, 10)
	received := make(chan int64)
	go func() {
		n, _ := io.Copy(io.Discard, f.reader)
		received <- n
	}()
	err := errors.Join(f.stop(), f.drain(t.Context()), f.writer.Close())
	if n := <-received; err != nil || n != 10+size || f.read != 2 {
		t.Errorf("got %d bytes, %d records, %v", n, f.read, err)
	}
}
