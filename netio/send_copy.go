package netio

import (
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

// copyRange replaces the start of the first piece, a file range, by a buffer that a disk worker
// fills. On a file system without non-blocking reads, a hang then holds up only this connection.
func (c *conn) copyRange(p *piece) {
	c.warming = true
	file, position := p.file, kafka.Position(p.position)
	length := int(min(p.left, pieceBytesMax))
	file.Pin()
	c.shard.loop.Spawn("copy a file range", func(t *task.Task) {
		defer file.Unpin()
		data, err := file.ReadCopy(t, position, length)
		c.warming = false
		switch {
		case c.state == connEnded: // p has been freed
		case err != nil:
			c.end(err)
		case len(data) < length:
			c.end(env.ErrIO) // the file was truncated despite the pin
		default:
			c.advance(p, int64(length))
			c.prepend(data)
		}
	})
}

// prepend puts bytes that already count as unsent at the front of the queue.
func (c *conn) prepend(data []byte) {
	b := c.shard.memory.alloc(len(data))
	if b.bytes == nil {
		c.end(errNoMemory)
		return
	}
	p := c.shard.allocPiece()
	p.buffer = b
	p.to = copy(b.bytes, data)
	p.next = c.first
	c.first = p
	if c.newest == nil {
		c.newest = p
	}
	c.shard.unread.bytes += int64(len(b.bytes))
	c.copied += int64(len(data))
	c.markDirty()
}
