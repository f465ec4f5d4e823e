package tail

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"odradek/connect"
	"odradek/connect/file/internal/logfile"
)

const (
	// batchBytes is the size at which a batch is full. readBytes is the size of one read, unless a
	// line is longer.
	batchBytes = 1 << 20
	readBytes  = 64 << 10
	// rotatedTimeout is how long a rotated file must be unchanged before its incomplete last line
	// is sent, if no newer file has data. The writer may not have reopened its log yet.
	rotatedTimeout = 30 * time.Second
)

var errIncomplete = fmt.Errorf("%w: %w", logfile.ErrCorrupt, io.ErrUnexpectedEOF)

// readBatch reads the lines that the last scan found.
func (s *Source) readBatch(ctx context.Context) connect.Batch {
	clear(s.records)
	s.records, s.locations, s.recordBytes = s.records[:0], s.locations[:0], 0
	var read []*log
	for _, l := range s.logs {
		if s.isFull() {
			break
		}
		if l.checked.After(l.due) && !slices.Contains(s.task.Suspended, partOf(l.origin)) {
			s.newPass(ctx, l).run()
			read = append(read, l)
		}
	}
	return connect.Batch{
		Records: s.records, Offsets: s.changedOffsets(read),
		Position: func(i int) string { return s.locations[i].String() },
		Part:     func(i int) string { return partOf(s.locations[i].cursor.origin) },
	}
}

func (s *Source) isFull() bool {
	return len(s.records) >= s.BatchSize || s.recordBytes >= batchBytes
}

// pass reads the files of a log in order. It reads ahead of their cursors to find the end of a
// record, and the next pass reads an unfinished record again.
type pass struct {
	*Source
	ctx      context.Context
	log      *log
	template connect.Record

	at         progress // in the current file
	group      logfile.LineGroup
	groupStart location
	ahead      []advance // the earlier files that have lines in group
}

type advance struct {
	cursor *cursor
	to     progress
}

func (p *pass) run() {
	l := p.log
	l.due = l.checked.Add(maxScanInterval)
	for i, c := range l.cursors {
		if c.needsComparison() {
			l.due = l.checked // newer files wait for the next scan
			return
		}
		if !c.isReadable() {
			continue
		}
		superseded := slices.ContainsFunc(l.cursors[i+1:], func(o *cursor) bool { return o.hasData })
		err := p.readFile(c, superseded)
		switch {
		case errors.Is(err, errReplaced) || isExhausted(err) || p.ctx.Err() != nil:
			p.release(c)
			l.stale, c.seen.modified = true, 0 // newer files wait for the scan
			return
		case err != nil:
			p.release(c)
			if c.missing == 0 {
				c.failure = err
			}
			if !errors.Is(err, logfile.ErrCorrupt) {
				c.seen.modified = 0 // retry
			}
			p.discard()
		case p.isFull():
			l.due = time.Time{}
			return
		case !p.leave(c, superseded):
			return
		}
	}
	if n := len(p.ahead); n > 0 && p.hasElapsed(p.ahead[n-1].cursor.changed, p.GroupTimeout) {
		p.emit(p.group.Take(), p.groupStart)
	}
}

func (c *cursor) isReadable() bool {
	return c.hasUnread() && c.failure == nil && !c.isBlank() && (c.missing == 0 || c.unlinked)
}

// hasElapsed reports whether a scan has run at least d after start. If not, it schedules a pass.
func (p *pass) hasElapsed(start time.Time, d time.Duration) bool {
	deadline := start.Add(d)
	elapsed := p.log.checked.After(deadline)
	if !elapsed && deadline.Before(p.log.due) {
		p.log.due = deadline
	}
	return elapsed
}

// leave ends the reading of c's file, and reports whether newer files may follow.
func (p *pass) leave(c *cursor, superseded bool) bool {
	partial, closed := p.at.sent.Position < c.end.Position, c.reader.Compressed()
	if !c.unlinked && (closed || p.openFiles > p.openLimit) {
		p.release(c)
	}
	if c.incomplete && c.missing == 0 && p.group.Empty() && p.hasElapsed(c.changed, settleTime) {
		c.failure = errIncomplete
	}
	if partial && !closed && c.isLive() && p.hasElapsed(c.changed, settleTime) {
		p.warn(c.path, "holding back the last line until it ends with a newline; "+
			"set partial.line.timeout.ms to send it without one")
	}
	unfinished := c.incomplete || !closed && (partial || !p.group.Empty())
	if superseded && unfinished && !p.hasElapsed(c.changed, settleTime) {
		// The writer may still complete the record. If it keeps writing, both files are in use.
		p.discard()
		return p.hasElapsed(c.left, 2*settleTime)
	}
	if !p.group.Empty() {
		p.ahead = append(p.ahead, advance{c, p.at})
	}
	return true
}

func (p *pass) discard() {
	p.group.Take()
	p.ahead = nil
}

// readFile reads until the end of c's file or of the batch.
func (p *pass) readFile(c *cursor, superseded bool) error {
	if err := p.acquire(c); err != nil {
		return err
	}
	if c.reader.Compressed() && !c.verified {
		// A corrupt archive yields wrong lines long before its checksum fails.
		end, err := c.reader.EndAfter(p.ctx, logfile.Mark{}, c.encoding.Width())
		if err != nil {
			return err
		}
		if err := p.acceptArchive(c, end); err != nil {
			return err
		}
	}
	final := p.isFinal(c, superseded)
	p.at = c.progress
	for length := readBytes; p.at.sent.Position < c.end.Position && !p.isFull(); {
		before := p.at.sent.Position
		if err := p.readChunk(c, length, final); err != nil {
			return err
		}
		if longest := p.MaxLineBytes + logfile.LineLookahead; p.at.sent.Position > before {
			length = readBytes
		} else if length < longest && before+int64(length) < c.end.Position {
			length = longest
		} else {
			break
		}
	}
	return nil
}

// acceptArchive records the true end of c's archive.
func (p *pass) acceptArchive(c *cursor, end logfile.Mark) error {
	info, err := c.reader.File.Stat()
	if err != nil {
		return err
	}
	if e := newEntry(c.path, info); e.size != c.seen.size && !c.reader.Incomplete() ||
		e.size == c.seen.size && e.modified != c.modified {
		return errReplaced // possibly by a file with the same inode
	}
	lacking := c.end.Position - max(end.Position, c.sent.Position)
	if lacking > 0 && c.archiveSize > 0 {
		p.task.ReportLoss(partOf(c.origin), fmt.Errorf("%d bytes were written after %s had been "+
			"compressed; delay the compression", lacking, c.path))
	}
	c.end, c.verified, c.incomplete = end, true, c.reader.Incomplete()
	if end.Position < c.sent.Position {
		c.sent = end
	}
	c.advance(c.progress)
	return nil
}

// isFinal reports whether the end of c's file also ends its last line.
func (p *pass) isFinal(c *cursor, superseded bool) bool {
	if c.reader.Compressed() {
		return !c.incomplete
	}
	return p.PartialTimeout > 0 && p.hasElapsed(c.changed, p.PartialTimeout) ||
		superseded && p.hasElapsed(c.changed, settleTime) ||
		!c.isLive() && p.hasElapsed(c.changed, rotatedTimeout) && p.hasElapsed(c.left, rotatedTimeout)
}

func (p *pass) readChunk(c *cursor, length int, final bool) error {
	overlap := int(min(p.at.sent.Position, logfile.MarkBytes))
	start := p.at.sent.Position - int64(overlap)
	length = int(min(int64(overlap+length), c.end.Position-start))
	p.buffer = slices.Grow(p.buffer[:0], length)[:length]
	text, err := c.reader.Read(p.ctx, p.buffer, start)
	// The marks on both sides reveal a truncation since the scan.
	intact := len(text) == length && logfile.MarkAfter(start, text[:overlap]) == p.at.sent
	if intact && !c.reader.Compressed() {
		intact, err = c.reader.Has(p.ctx, c.end)
	}
	if err == nil && !intact {
		err = errReplaced
	}
	if err == nil {
		p.split(c, start, text, final && start+int64(length) == c.end.Position)
		err = p.ctx.Err()
	}
	return err
}
