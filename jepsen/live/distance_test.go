package live

import (
	"bytes"
	"io"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"
)

// On a virtual clock, a stream of many chunks arrives intact after exactly one delay.
func TestDelayDoesNotLimitThroughput(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const delay = 40 * time.Millisecond
		sent := make([]byte, 10*delayedChunkBytes+1)
		_, _ = rand.NewChaCha8([32]byte{}).Read(sent)
		out, in := io.Pipe()
		began := time.Now()
		go copyDelayed(in, io.NopCloser(bytes.NewReader(sent)), delay)
		received, err := io.ReadAll(out)
		if err != nil || !bytes.Equal(received, sent) || time.Since(began) != delay {
			t.Errorf("received %d of %d bytes after %v: %v", len(received), len(sent),
				time.Since(began), err)
		}
	})
}
