package harness

import (
	"sync"

	"odradek/sim/client"
)

// coders are what makes and decodes the batches of a run: their working memory, of some
// megabytes, goes from one run to the next, and nothing else does.
type coders struct {
	builder client.Builder
	reader  client.Reader
}

var spareCoders = sync.Pool{New: func() any { return new(coders) }}

func (c *coders) giveBack() {
	c.reader.Forget()
	spareCoders.Put(c)
}
