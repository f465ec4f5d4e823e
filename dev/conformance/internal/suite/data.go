package suite

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
)

// linesPerFile is the number of lines that ExampleLines returns, enough to fill several record
// batches.
const linesPerFile = 20_000

// ExampleLines returns log lines of varied length with carriage returns, tabs and non-ASCII text.
// There is no empty or unterminated line, because kcat drops those; a separate case covers them
// with the CLI.
func ExampleLines() []byte {
	random := rand.New(rand.NewPCG(1, 2)) // fixed seed
	var out bytes.Buffer
	for i := range linesPerFile {
		fmt.Fprintf(&out, "%06d GET /orders/%x?q=%s", i, random.Uint64(),
			strings.Repeat("é\t", random.IntN(40)))
		if i%1000 == 0 {
			out.WriteString("\r")
		}
		if i%5000 == 0 {
			out.WriteString(strings.Repeat("long ", 20_000))
		}
		out.WriteByte('\n')
	}
	return out.Bytes()
}

// NumberedTopic creates a topic whose records at offsets 0 to 99 have those numbers as values.
func (s *Suite) NumberedTopic(ctx context.Context) (string, error) {
	topic, err := s.CreateTopic(ctx, 1)
	if err != nil {
		return "", err
	}
	var lines strings.Builder
	for i := range 100 {
		fmt.Fprintln(&lines, i)
	}
	_, err = s.Odradek(ctx, []byte(lines.String()), "produce", topic)
	return topic, err
}

// Equal returns an error that shows the first difference between got and want, or nil.
func Equal(got, want []byte) error {
	if bytes.Equal(got, want) {
		return nil
	}
	at := 0
	for at < len(got) && at < len(want) && got[at] == want[at] {
		at++
	}
	return fmt.Errorf("%d bytes, want %d; the first difference is at byte %d: got %q, want %q",
		len(got), len(want), at, around(got, at), around(want, at))
}

func around(b []byte, at int) string {
	return string(b[max(0, at-10):min(len(b), at+30)])
}
