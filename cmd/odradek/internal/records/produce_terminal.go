package records

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"

	"odradek/cmd/internal/cli"
)

var errTruncated = errors.New("the line is too long for a terminal; send it and any later lines " +
	"with --file or through a pipe")

// wholeLines reads stdin, and fails at a line that the terminal may have truncated.
type wholeLines struct{ *cli.Console }

// Read implements io.Reader. A terminal that truncates lines returns one line per read.
func (r wholeLines) Read(p []byte) (int, error) {
	n, err := r.In.Read(p)
	if len(bytes.TrimSuffix(p[:n], []byte("\n"))) < r.LineBytesMax {
		return n, err
	}
	fmt.Fprintf(r.Err, "odradek: the terminal truncates lines at %d bytes, so this line and later "+
		"ones are not sent; press Ctrl-D\n", r.LineBytesMax)
	_, _ = io.Copy(io.Discard, r.In) // otherwise the shell would run the rest of the pasted text
	return 0, errTruncated
}

// standardInput returns the reader for stdin.
func standardInput(c *cli.Console) io.Reader {
	if c.LineBytesMax == 0 {
		return c.In
	}
	return bufio.NewReaderSize(wholeLines{c}, 2*c.LineBytesMax) // a short read would split a line
}
