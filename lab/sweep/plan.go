package sweep

import (
	"encoding/csv"
	"errors"
	"fmt"
	"slices"
	"strings"

	"odradek/core/base/readable"
	"odradek/lab/protocols"
	"odradek/lab/scenario"
)

// Every combination's parsed file and every run's measures stay in memory.
const (
	CombinationsMax = 500
	RunsMax         = 100_000
)

// Factor is an override that takes several values.
type Factor struct {
	Name   string
	Values []string
}

// ParseFactor reads NAME=VALUE,VALUE... A value that contains a comma needs double quotes.
func ParseFactor(text string) (Factor, error) {
	name, list, _ := strings.Cut(text, "=")
	reader := csv.NewReader(strings.NewReader(list))
	reader.TrimLeadingSpace = true
	values, err := reader.Read()
	f := Factor{Name: strings.TrimSpace(name)}
	if err != nil || f.Name == "" || strings.ContainsFunc(text, readable.IsControl) {
		return Factor{}, errors.New("expected NAME=VALUE,VALUE..., such as acks=1,all")
	}
	if len(values) > CombinationsMax {
		return Factor{}, errCombinations
	}
	for _, value := range values {
		value = strings.TrimSpace(value)
		if value == "" {
			return Factor{}, errors.New("a value is empty")
		}
		if slices.Contains(f.Values, value) {
			return Factor{}, fmt.Errorf("the value %.40q is listed twice", value)
		}
		f.Values = append(f.Values, value)
	}
	return f, nil
}

var errCombinations = fmt.Errorf("a sweep has at most %d combinations of values", CombinationsMax)

// Design describes an experiment.
type Design struct {
	// Name and Text are the scenario's.
	Name, Text string
	// Variants are those that the program adds to the built-in ones.
	Variants []protocols.Variant
	// Fixed are the overrides of every run, each as NAME=VALUE.
	Fixed   []string
	Factors []Factor
	// FirstSeed and LastSeed are inclusive.
	FirstSeed, LastSeed uint64
}

// Seeds returns the number of runs for each combination.
func (d Design) Seeds() int { return int(d.LastSeed - d.FirstSeed + 1) }

// Overrides returns NAME=VALUE for one value of each factor.
func (d Design) Overrides(values []string) (overrides []string) {
	for i, value := range values {
		overrides = append(overrides, d.Factors[i].Name+"="+value)
	}
	return overrides
}

// Plan is a design whose combinations are all valid.
type Plan struct {
	Design
	// Measures lists all that its runs yield.
	Measures     []Measure
	combinations [][]string
	files        []*scenario.File
	caveats      []string
}

// NewPlan checks a design's size, and parses the scenario with every combination.
func NewPlan(d Design) (*Plan, error) {
	combinations, err := combine(d.Factors)
	if err != nil {
		return nil, err
	}
	if d.FirstSeed == 0 || d.LastSeed < d.FirstSeed {
		return nil, errors.New("the seeds must be a range of positive numbers, such as 1-50")
	}
	if seedsMax := RunsMax / len(combinations); d.LastSeed-d.FirstSeed >= uint64(seedsMax) {
		return nil, fmt.Errorf("a sweep has at most %d runs, which allows %d seeds here", RunsMax,
			seedsMax)
	}
	p := &Plan{Design: d, combinations: combinations}
	for _, values := range combinations {
		file, err := d.parse(values)
		if err != nil {
			return nil, err
		}
		p.files = append(p.files, file)
	}
	if err := p.listMeasures(); err != nil {
		return nil, err
	}
	if err := p.checkFactors(); err != nil {
		return nil, err
	}
	return p, nil
}

func sendsRecords(s *scenario.Statement) bool {
	return s.Name == "produce" || s.Name == "send" || s.Name == "load"
}

// parse names the combination in an error, unless the file has the same error without it.
func (d Design) parse(values []string) (*scenario.File, error) {
	varied := d.Overrides(values)
	file, err := scenario.Parse(d.Name, d.Text, slices.Concat(d.Fixed, varied), d.Variants...)
	if err == nil {
		return file, nil
	}
	_, plain := scenario.Parse(d.Name, d.Text, d.Fixed, d.Variants...)
	if plain != nil && plain.Error() == err.Error() {
		return nil, err
	}
	return nil, fmt.Errorf("with %s: %w", readable.Line(strings.Join(varied, " ")), err)
}

// combine lists all combinations of values. The last factor changes fastest.
func combine(factors []Factor) ([][]string, error) {
	combinations := [][]string{nil}
	for _, f := range factors {
		if len(combinations)*len(f.Values) > CombinationsMax {
			return nil, errCombinations
		}
		var longer [][]string
		for _, prefix := range combinations {
			for _, value := range f.Values {
				longer = append(longer, append(slices.Clone(prefix), value))
			}
		}
		combinations = longer
	}
	return combinations, nil
}
