package coverage

import (
	"path"
	"strings"
)

// Report is the statement coverage of a campaign.
type Report struct {
	// Packages are sorted by name.
	Packages []Package
	// Gaps are sorted by file and line.
	Gaps []Gap
	// Stale lists the directives that cover no unreached code.
	Stale []Stale
}

// Package counts the statements of a package.
type Package struct {
	Name string
	// Statements excludes blocks that begin with assert.Unreachable.
	Statements int
	Reached    int
	// Explained counts the unreached statements that a directive covers.
	Explained int
}

// Gap is a sequence of unreached statements.
type Gap struct {
	File       string
	From, To   int
	Statements int
	// Code is the first line.
	Code string
	// Reason is the directive's text, or empty without a directive.
	Reason string
}

// Stale is a directive that covers no unreached code.
type Stale struct {
	File   string
	Line   int
	Reason string
}

// New builds a report from a profile's blocks. read returns the text of a file.
func New(blocks []Block, read func(file string) (string, error)) (*Report, error) {
	r := &Report{}
	for len(blocks) > 0 {
		file := blocks[0].File
		end := 0
		for end < len(blocks) && blocks[end].File == file {
			end++
		}
		text, err := read(file)
		if err != nil {
			return nil, err
		}
		r.add(newSource(text), file, blocks[:end])
		blocks = blocks[end:]
	}
	return r, nil
}

// add adds one file's blocks to the report.
func (r *Report) add(s *source, file string, blocks []Block) {
	p := r.packageOf(file)
	for _, b := range blocks {
		line, code := s.code(b)
		if strings.HasPrefix(code, "assert.Unreachable(") {
			continue
		}
		p.Statements += b.Statements
		if b.Reached {
			p.Reached += b.Statements
			continue
		}
		reason := s.reasonFor(line)
		if reason != "" {
			p.Explained += b.Statements
		}
		r.addGap(Gap{file, line, b.To, b.Statements, code, reason})
	}
	for _, directive := range s.reasons {
		if !directive.used {
			r.Stale = append(r.Stale, Stale{file, directive.line, directive.text})
		}
	}
}

func (r *Report) packageOf(file string) *Package {
	name := path.Dir(file)
	for i := range r.Packages {
		if r.Packages[i].Name == name {
			return &r.Packages[i]
		}
	}
	r.Packages = append(r.Packages, Package{Name: name})
	return &r.Packages[len(r.Packages)-1]
}

// addGap appends a gap, or extends the previous one if they are adjacent.
func (r *Report) addGap(g Gap) {
	if g.Statements == 0 {
		return
	}
	if last := len(r.Gaps) - 1; last >= 0 {
		if l := &r.Gaps[last]; l.File == g.File && l.Reason == g.Reason && g.From <= l.To+1 {
			l.To = max(l.To, g.To)
			l.Statements += g.Statements
			return
		}
	}
	r.Gaps = append(r.Gaps, g)
}

// Total adds up all packages.
func (r *Report) Total() Package {
	total := Package{Name: "all"}
	for _, p := range r.Packages {
		total.Statements += p.Statements
		total.Reached += p.Reached
		total.Explained += p.Explained
	}
	return total
}
