package coverage

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"strings"
)

// Block is some statements that are reached together.
type Block struct {
	// File is the path below the module's directory, with slashes.
	File string
	// From and To are the first and the last line. The block begins after FromColumn-1 bytes.
	From, FromColumn, To int
	Statements           int
	Reached              bool
}

// ErrProfile is returned for what is invalid coverage profile.
var ErrProfile = errors.New("invalid coverage profile")

// ReadProfile reads what `go tool covdata textfmt` writes, for the packages of a module. The
// blocks come in the profile's order, which is that of the files and lines.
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
