package tail

import (
	"context"
	"fmt"
	"strings"
	"unicode/utf8"

	"odradek/connect"
	"odradek/connect/file/internal/logfile"
)

// location is where a record starts.
type location struct {
	cursor         *cursor
	line, position int64
}

func (l location) String() string {
	if l.line == unknownLine {
		return fmt.Sprintf("%s byte %d", l.cursor.path, l.position)
	}
	return fmt.Sprintf("%s line %d", l.cursor.path, l.line+1)
}

func (s *Source) newPass(ctx context.Context, l *log) *pass {
	p := &pass{Source: s, ctx: ctx, log: l, group: logfile.LineGroup{Grouping: s.Grouping}}
	p.template.Topic = s.Topic
	if s.PathKey {
		p.template.Key = logfile.StringValue(l.origin)
	}
	if s.PathInHeader {
		p.template.Headers = []connect.Header{{Key: "file.path", Value: []byte(l.origin)}}
	}
	return p
}

// split turns the lines after p.at into records. text begins at position start, before p.at.
func (p *pass) split(c *cursor, start int64, text []byte, final bool) {
	used, padded := int(p.at.sent.Position-start), c.padded
	sent, sentLine := -1, p.at.line // the end of the last record
	for !p.isFull() {
		padding := c.encoding.Padding(text[used:])
		line, size := c.encoding.Next(text[used+padding:], p.MaxLineBytes, final)
		if padded && (padding > 0 || strings.Contains(line.Text, "\x00")) &&
			!p.isAbandoned(c, start+int64(used)) {
			break
		}
		if used += padding; size == 0 {
			break
		}
		if !p.group.Empty() && p.emitBefore(line) {
			if sent, sentLine = used, p.at.line; p.isFull() {
				break
			}
		}
		if p.group.Empty() {
			p.groupStart = location{c, p.at.line, start + int64(used)}
		}
		if used += size; !line.Continued && p.at.line != unknownLine {
			p.at.line++
		}
		if !p.group.Add(line) {
			p.emit(line, p.groupStart)
		}
		if p.group.Empty() {
			sent, sentLine = used, p.at.line
		}
	}
	p.at.sent = logfile.MarkAfter(start, text[:used])
	if p.group.Empty() {
		c.advance(p.at)
	} else if sent >= 0 {
		c.advance(progress{logfile.MarkAfter(start, text[:sent]), sentLine})
	}
}

// emitBefore emits the collected lines, and returns true, unless next belongs to their record.
func (p *pass) emitBefore(next logfile.Line) bool {
	record, ended := p.group.EndBefore(next)
	if ended {
		p.emit(record, p.groupStart)
	}
	return ended
}

// isAbandoned reports whether the NUL characters at a position of a preallocated file have stayed
// unfilled for long. Concurrent writers can fill their parts out of order.
func (p *pass) isAbandoned(c *cursor, position int64) bool {
	if position >= c.gapEnd {
		c.gapEnd, c.gapSince = c.end.Position, p.log.checked
	}
	return p.hasElapsed(c.changed, settleTime) || p.hasElapsed(c.gapSince, settleTime)
}

// emit adds a record to the batch, and advances the cursors of the earlier files that it spans.
func (p *pass) emit(line logfile.Line, from location) {
	if line.Continued {
		p.warn(from.cursor.path, "splitting a long record; to keep it whole, raise max.line.bytes or, "+
			"if it has several lines, multiline.max.lines and multiline.max.bytes",
			"position", from.position)
	}
	if !utf8.ValidString(line.Text) {
		p.warn(from.cursor.path, "line is not valid UTF-8; set file.encoding to convert it",
			"position", from.position)
	}
	p.records, p.locations = append(p.records, p.template), append(p.locations, from)
	line.Fill(&p.records[len(p.records)-1])
	p.recordBytes += len(line.Text)
	for _, a := range p.ahead {
		a.cursor.advance(a.to)
	}
	p.ahead = nil
}
