package netio

import "odradek/core/env"

// framesKeptMax bounds how many frame structs a shard keeps for reuse.
const framesKeptMax = 4096

// pooledFrame pairs a frame with its buffer. It is the frame's env.FramePool, so the buffer can be
// freed even if the owner re-sliced the payload. The shard reuses both the pooledFrame and its
// env.Frame.
type pooledFrame struct {
	shard  *Shard
	frame  *env.Frame
	buffer buffer
	size   int64
	// conn is the connection that received the frame. It may have been closed since.
	conn *conn
}

// wrap returns a frame for the first size bytes of b and counts it as delivered on c.
func (s *Shard) wrap(c *conn, b buffer, size int) *env.Frame {
	s.deliveredBytes += int64(size)
	c.delivered += int64(size)
	payload := b.bytes[:size:size]
	if n := len(s.frames); n > 0 {
		pooled := s.frames[n-1]
		s.frames = s.frames[:n-1]
		pooled.buffer, pooled.size, pooled.conn = b, int64(size), c
		pooled.frame.Renew(payload)
		return pooled.frame
	}
	pooled := &pooledFrame{shard: s, buffer: b, size: int64(size), conn: c}
	pooled.frame = env.NewFrame(payload, pooled)
	return pooled.frame
}

// Recycle is called by Frame.Release.
func (p *pooledFrame) Recycle(f *env.Frame) {
	s := p.shard
	s.deliveredBytes -= p.size
	p.conn.delivered -= p.size
	p.conn.addBuffered(-p.size)
	s.memory.free(p.buffer)
	p.buffer, p.size, p.conn = buffer{}, 0, nil
	f.Payload = nil
	if len(s.frames) < framesKeptMax {
		s.frames = append(s.frames, p)
	}
}
