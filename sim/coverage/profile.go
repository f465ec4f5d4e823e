package coverage

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"strings"
)

// Block is a sequence of statements that execute together.
type Block struct {
	// File is the slash-separated path relative to the module root.
	File string
	// From and To are the first and the last line. FromColumn is the 1-based byte column at which the
	// block begins in line From.
	From, FromColumn, To int
	Statements           int
	Reached              bool
}

// ErrProfile is returned for a malformed coverage profile.
var ErrProfile = errors.New("invalid coverage profile")

// ReadProfile parses the output of `go tool covdata textfmt` for a module. It returns the blocks in
// profile order, which is by file and line.
func ReadProfile(r io.Reader, module string) ([]Block, error) {
	var blocks []Block
	lines := bufio.NewScanner(r)
	for lines.Scan() {
		line := lines.Text()
		if strings.HasPrefix(line, "mode: ") || line == "" {
			continue
		}
		name, place, found := strings.Cut(line, ":")
		file, inside := strings.CutPrefix(name, module+"/")
		b := Block{File: file}
		var toColumn, count int
		_, err := fmt.Sscanf(place, "%d.%d,%d.%d %d %d", &b.From, &b.FromColumn, &b.To, &toColumn,
			&b.Statements, &count)
		if !found || !inside || err != nil {
			return nil, fmt.Errorf("%w: %q", ErrProfile, line)
		}
		b.Reached = count > 0
		blocks = append(blocks, b)
	}
	return blocks, lines.Err()
}
