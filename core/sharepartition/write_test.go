package sharepartition

import (
	"testing"
)

// A fetch that has requested a write waits for it, so nothing but that write may end the request.
func TestRequestedWriteStaysDue(t *testing.T) {
	p := Load(&Config{}, 0, 0, nil)
	p.RequestWrite()
	p.BeginWrite()
	p.RequestWrite()
	p.EndWrite()
	if !p.Dirty() || p.Idle() {
		t.Fatal("the end of an earlier write cancels the request")
	}
	p.BeginWrite()
	p.EndWrite()
	if p.Dirty() {
		t.Fatal("the request outlasts its write")
	}
}
