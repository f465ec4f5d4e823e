package records

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"os"
	"sort"
	"sync"
	"time"
)

// This file writes records to a pipe and reports which of them the reading program has taken.
//
// A record is never reported before its last byte has left the pipe. What the reader does with it
// afterwards cannot be known. Only Linux shows a writer how many bytes are unread.

const (
	// paceInterval is the period over which the reader's speed is measured.
	paceInterval = 100 * time.Millisecond
	// A read from a pipe that is not full wakes no writer, so the queue polls, with a backoff
	// between these bounds.
	pipeBackoffMin = 50 * time.Microsecond
	pipeBackoffMax = 20 * time.Millisecond
)

// pipeEnd is the write end of a pipe.
type pipeEnd interface {
	// unread returns the number of bytes in the pipe, even after the reader has closed it.
	unread() (int, error)
	// write writes as much as fits without blocking.
	write(data []byte) (int, error)
	// poll waits for the timeout or, with forSpace, until it can report free space. It fails with
	// EPIPE once the reader has closed the pipe.
	poll(forSpace bool, timeout time.Duration) (bool, error)
	// grow tries to enlarge the pipe.
	grow(bytes int)
}

// pipeReceipt identifies a record in the output.
type pipeReceipt[T any] struct {
	// End is the number of bytes of output up to and including the record.
	End int64
	ID  T
}

// pipeQueue holds records until the reader has taken them. It writes to the pipe only during
// reserve, drain and stop, which fail with EPIPE if they find it closed. It is safe for concurrent
// use.
//
//	     read         in the pipe      unsent
//	|-------------|---------------|--------------|
//	0        sent-unread         sent
type pipeQueue[T any] struct {
	end    pipeEnd
	onRead func([]pipeReceipt[T])
	now    func() time.Time

	mutex    sync.Mutex
	unsent   bytes.Buffer
	sent     int64
	receipts []pipeReceipt[T] // of unread records, in output order
	readEnd  int64            // End of the last record read
	// recent counts the records read in the current and the previous paceInterval.
	recent        [2]int
	intervalStart time.Time
}

// newPipeQueue returns a queue for out, or nil unless out is a pipe whose unread bytes can be
// counted. onRead receives the receipts of read records, in order. It must not call the queue.
func newPipeQueue[T any](out io.Writer, onRead func([]pipeReceipt[T])) *pipeQueue[T] {
	if file, ok := out.(*os.File); ok {
		if end := openPipeEnd(file); end != nil {
			return &pipeQueue[T]{end: end, onRead: onRead, now: time.Now}
		}
	}
	return nil
}

// Write adds output to the queue. It never blocks on the pipe.
func (q *pipeQueue[T]) Write(data []byte) (int, error) {
	q.mutex.Lock()
	defer q.mutex.Unlock()
	return q.unsent.Write(data)
}

// track adds the receipts of records that were passed to Write.
func (q *pipeQueue[T]) track(receipts []pipeReceipt[T]) {
	q.mutex.Lock()
	defer q.mutex.Unlock()
	q.receipts = append(q.receipts, receipts...)
}

// reserve waits until the reader is ready for more records and returns how many, or 0 if ctx ends.
//
// The pipe holds only as many records as the reader has taken recently. A fast reader soon has a
// full pipe. A slow one gets single records, so that drain is quick and the reader cannot move
// hours of work into its own buffer.
func (q *pipeQueue[T]) reserve(ctx context.Context) (records int, err error) {
	err = q.await(ctx, func() bool {
		if q.unsent.Len() == 0 {
			records = max(0, max(1, q.recent[0]+q.recent[1])-len(q.receipts))
		}
		return records > 0
	})
	return records, err
}

// drain waits until the reader has taken every record or ctx ends.
func (q *pipeQueue[T]) drain(ctx context.Context) error {
	return q.await(ctx, func() bool { return len(q.receipts) == 0 })
}

// stop discards the unsent records. It completes a partly sent one, which the reader would mistake
// for a shorter record, and waits for the reader if the pipe cannot be enlarged to hold it.
func (q *pipeQueue[T]) stop() error {
	q.mutex.Lock()
	kept, end := 0, q.readEnd
	for ; end < q.sent && kept < len(q.receipts); kept++ {
		end = q.receipts[kept].End
	}
	q.receipts = q.receipts[:kept]
	q.unsent.Truncate(int(max(0, end-q.sent)))
	if q.unsent.Len() > 0 {
		q.end.grow(q.unsent.Len())
	}
	q.mutex.Unlock()
	return q.await(context.Background(), func() bool { return q.unsent.Len() == 0 })
}

// await sends output and reports reads until ctx ends or done, which runs under the mutex, is true.
func (q *pipeQueue[T]) await(ctx context.Context, done func() bool) error {
	full := false
	for backoff := time.Duration(0); ; backoff = min(max(2*backoff, pipeBackoffMin), pipeBackoffMax) {
		_, err := q.end.poll(full, backoff)
		q.mutex.Lock()
		n, writeErr := q.end.write(q.unsent.Bytes())
		q.unsent.Next(n)
		q.sent += int64(n)
		err = cmp.Or(err, writeErr, q.reportReads()) // reads before a failure still count
		finished := err != nil || done() || ctx.Err() != nil
		full = q.unsent.Len() > 0
		q.mutex.Unlock()
		if finished {
			return err
		}
		if n > 0 && !full {
			backoff = 0
		}
	}
}

// reportReads passes on the receipts of records that have left the pipe. Bytes from other writers,
// as with 2>&1, count as unread output, which can only delay a receipt.
func (q *pipeQueue[T]) reportReads() error {
	unread, err := q.end.unread()
	if err != nil {
		return err
	}
	read := q.sent - int64(unread)
	n := sort.Search(len(q.receipts), func(i int) bool { return q.receipts[i].End > read })
	switch now := q.now(); {
	case now.Sub(q.intervalStart) >= 2*paceInterval:
		q.recent, q.intervalStart = [2]int{}, now
	case now.Sub(q.intervalStart) >= paceInterval:
		q.recent, q.intervalStart = [2]int{0, q.recent[0]}, now
	}
	if n > 0 {
		q.recent[0] += n
		q.readEnd = q.receipts[n-1].End
		q.onRead(q.receipts[:n])
		q.receipts = append(q.receipts[:0], q.receipts[n:]...)
	}
	return nil
}
