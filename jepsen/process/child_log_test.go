package process

import (
	"fmt"
	"strings"
	"testing"
)

func TestLogKeepsLinesApart(t *testing.T) {
	var merged strings.Builder
	log := &ChildLog{To: &merged}
	a, b := log.Writer("a "), log.Writer("b ")
	long := strings.Repeat("x", lineBytesMax)
	fmt.Fprint(a, "one\ntw")
	fmt.Fprint(b, long)
	fmt.Fprint(a, "o\n\nthree")
	a.Close()
	b.Close()
	got := strings.Replace(merged.String(), long, "LONG", 1)
	if got != "a one\nb LONG\na two\na \na three\n" {
		t.Errorf("log: %.200q", got)
	}
}
