package scenario

import (
	_ "embed"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Every name in a condition must be known, because lacks and != always hold for a misspelt one. The
// parser knows most of them. Records are the exception, because a later line may produce them.

// rules has the names that package invariants can report. dev/docs generates it from their checks,
// and its test fails if the file is stale.
//
//go:embed rules.txt
var rules string

var ruleName = Declared("rule", func(*Scope) []string { return strings.Fields(rules) })

// CheckNames returns an error if a condition names something that its subject can never have.
func (f *File) CheckNames(c *Condition) error {
	for _, name := range c.Expected {
		switch protocol := f.Scope.Protocol; {
		case c.kind() == Sequence:
			if err := f.checkProduced(name, c.Subject.Name == "records"); err != nil {
				return err
			}
		case c.Subject.Name == "violated" && protocol != nil && slices.Contains(protocol.Waived, name):
			return fmt.Errorf("the variant does not claim %s, so it is not checked", name)
		}
	}
	return nil
}

// checkProduced returns an error unless a statement produces a record with the given text.
func (f *File) checkProduced(text string, withKey bool) error {
	var listed []string
	generated := 0
	number := "" // the text without a key that generated records have
	for _, s := range f.Statements {
		if s.Name != "produce" && s.Name != "send" && s.Name != "load" {
			continue
		}
		for i := range s.RecordCount() {
			key, value := s.Record(i)
			prefix := ""
			if withKey && len(key) > 0 {
				prefix = string(key) + ":"
			}
			switch {
			case !s.Has("record"):
				generated++
				if rest, ok := strings.CutPrefix(text, prefix); ok && !strings.Contains(rest, ":") {
					number = rest
				}
			case value == nil:
				listed = append(listed, prefix+"null")
			default:
				listed = append(listed, prefix+string(value))
			}
		}
	}
	n, _ := strconv.Atoi(number)
	if (n >= 1 && n <= generated) || slices.Contains(listed, text) || text == "(corrupt)" {
		return nil
	}
	if match := closest(text, listed); match != "" {
		return fmt.Errorf("no statement produces the record %.60q; did you mean %s?", text, match)
	}
	return fmt.Errorf("no statement produces the record %.60q", text)
}
