package records

import (
	"errors"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"odradek/cmd/internal/cli"
)

func TestTruncatedLineIsNotSent(t *testing.T) {
	for _, truncated := range []string{"1234\n", "1234"} {
		rest := strings.NewReader("ls\n")
		c := &cli.Console{LineBytesMax: 4, Err: io.Discard,
			In: io.MultiReader(strings.NewReader("123\n"), strings.NewReader(truncated), rest)}
		got, err := io.ReadAll(iotest.OneByteReader(standardInput(c)))
		if string(got) != "123\n" || !errors.Is(err, errTruncated) || rest.Len() > 0 {
			t.Errorf("got %q, %v; %d bytes are left for the shell", got, err, rest.Len())
		}
	}
}
