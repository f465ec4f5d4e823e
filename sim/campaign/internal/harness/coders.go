package harness

import (
	"sync"

	"odradek/core/batch"
	"odradek/sim/client"
)

// coders build and decode batches. Their buffers, a few megabytes, are the only state reused
// between runs.
type coders struct {
	builder client.Builder
	reader  client.Reader
	codecs  batch.Codecs
}

// Codecs returns the compression state for clients that build or decode their own batches.
func (r *Run) Codecs() *batch.Codecs { return &r.coders.codecs }

var spareCoders = sync.Pool{New: func() any { return new(coders) }}

func (c *coders) release() {
	c.reader.Reset()
	spareCoders.Put(c)
}
