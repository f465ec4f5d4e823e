package spellings

import (
	"context"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"odradek/cmd/internal/cli"
)

func TestConsoleProducerAcceptsAllLineEnds(t *testing.T) {
	const text, want = "a\r\nb\rc\n\r\n\r\rd", "a\nb\nc\n\n\n\nd"
	whole, split := strings.NewReader(text), iotest.OneByteReader(strings.NewReader(text))
	for _, in := range []io.Reader{whole, split} {
		var got []byte
		RunKafkaTool(t.Context(), "kafka-console-producer", []string{"--topic", "t"},
			&cli.Console{In: in},
			func(_ context.Context, _ []string, c *cli.Console) int {
				got, _ = io.ReadAll(c.In) // reading a string cannot fail
				return 0
			})
		if string(got) != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
