package scenario

import (
	"errors"
	"fmt"
	"strings"
)

// The count follows the lines that it repeats, so that every prefix of a file is valid, and a
// session can accept one line at a time.
func repeatStatements() []*Form {
	return []*Form{{
		Name: "do", Example: "do",
		Summary: "Starts the lines that the matching repeat runs again.",
		Check: func(s *Statement, scope *Scope) error {
			scope.Loops = append(scope.Loops, s.Line)
			return nil
		},
	}, {
		Name: "repeat", Example: "repeat 3",
		Summary: "Runs the lines since the matching do again, until they have run N times in all.",
		Args:    []Field{{Name: "n", Type: Integer(1, StatementsMax)}},
	}}
}

// unroll adds the lines between a repeat statement and its do again. They keep their numbers.
func (p *parser) unroll(repeat *Statement) error {
	last := len(p.scope.Loops) - 1
	if last < 0 {
		return errors.New("repeat: put do before the first line to repeat, and repeat after the last")
	}
	after := p.scope.Loops[last]
	p.scope.Loops = p.scope.Loops[:last:last]
	var numbers []int
	lines := strings.Split(p.file.Text, "\n")
	for number := after + 1; number < repeat.Line; number++ {
		if words, _ := split(lines[number-1]); len(words) > 0 { // addLine has accepted the line
			numbers = append(numbers, number)
		}
	}
	if len(numbers) == 0 {
		return errors.New("repeat: there is no statement between do and repeat")
	}
	again := *p
	again.repeating = true
	for round := 2; round <= repeat.Int("n"); round++ {
		for _, number := range numbers {
			err := again.addLine(number, lines[number-1])
			if err != nil && !p.repeating {
				return fmt.Errorf("repeat: line %d, in round %d: %w", number, round, err)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}
