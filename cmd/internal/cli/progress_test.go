package cli

import (
	"os"
	"strings"
	"testing"
	"time"
)

func TestNoProgressInPipeline(t *testing.T) {
	reader, writer, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer reader.Close()
	defer writer.Close()
	file, err := os.CreateTemp(t.TempDir(), "")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	for stream, want := range map[*os.File]string{reader: "", writer: "", file: "\rbusy"} {
		var screen strings.Builder
		c := &Console{Err: &screen, ErrTerminal: true, InPipeline: isPipe(stream), Now: time.Now}
		NewProgress(c).Show(func() string { return "busy" })
		if screen.String() != want {
			t.Errorf("%s: got %q, want %q", stream.Name(), screen.String(), want)
		}
	}
}
