package process

import (
	"fmt"
	"io"
	"strings"
	"testing"
)

func TestTailStartsWithAWholeLine(t *testing.T) {
	long := strings.Repeat("x", tailBytes-2)
	for text, want := range map[string]string{
		long + "\nlast\n":        "last",
		"first\n" + long + "\nz": long + "\nz",
		"é" + long + "\n":        "..." + long,
	} {
		o := &childOutput{log: (&ChildLog{To: io.Discard}).Writer("")}
		fmt.Fprint(o, text)
		if got := o.lastLines(); got != want {
			t.Errorf("got %.20q (%d bytes), want %.20q (%d bytes)", got, len(got), want, len(want))
		}
	}
}
