package harness

import (
	"sync"

	"odradek/sim/client"
)

// coders build and decode batches. Their buffers, a few megabytes, are the only state reused
// between runs.
type coders struct {
	builder client.Builder
	reader  client.Reader
}

var spareCoders = sync.Pool{New: func() any { return new(coders) }}

func (c *coders) release() {
	c.reader.Forget()
	spareCoders.Put(c)
}
