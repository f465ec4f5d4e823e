package peer

import "github.com/twmb/franz-go/pkg/kmsg"

// streams reports whether the next response goes to Peer.OnPartialFetch.
func (c *connection) streams() bool {
	return c.peer.OnPartialFetch != nil && len(c.pending) > 0 &&
		c.pending[0].request.Key() == kmsg.Fetch.Int16()
}

// FrameBuffer implements env.StreamingConnHandler.
func (c *connection) FrameBuffer(size int) []byte {
	if c.inPlace = c.streams() && size > 0; !c.inPlace {
		return nil
	}
	return c.peer.responses.take(size)
}

// FrameProgress implements env.StreamingConnHandler.
func (c *connection) FrameProgress(prefix []byte) {
	if !c.streams() {
		return
	}
	if body, ok := bodyOf(c.pending[0], prefix); ok {
		c.peer.OnPartialFetch(body)
	}
}
