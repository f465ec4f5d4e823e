package sweep

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"odradek/core/base/readable"
	"odradek/lab/player"
	"odradek/lab/player/stage"
	"odradek/lab/scenario"
)

// readCluster returns the measures that concern the cluster instead of its clients.
func readCluster(result *player.Result) []reading {
	total, crossRack := stage.Totals(result.Links)
	diverged := Value{Missing: "a partition has no leader"}
	if result.Diverged != nil {
		diverged = Value{Number: float64(*result.Diverged)}
	}
	number := func(n int) Value { return Value{Number: float64(n)} }
	return []reading{
		{"diverged", Records, diverged},
		{"violated", Share, number(min(len(result.Violated), 1))},
		{"messages", Count, number(total.Messages)},
		{"bytes", Bytes, number(total.Bytes)},
		{"cross-rack-messages", Count, number(crossRack.Messages)},
		{"cross-rack-bytes", Bytes, number(crossRack.Bytes)},
	}
}

// valuesOfRun returns Run.Values.
func valuesOfRun(result *player.Result) []Value {
	values := ValuesOf(result.Measures)
	for _, r := range readCluster(result) {
		values = append(values, r.value)
	}
	for _, named := range result.Named {
		if named.Mean == nil {
			values = append(values, Value{Missing: named.Unknown})
		} else {
			values = append(values, Value{Number: *named.Mean, AtLeast: named.AtLeast})
		}
	}
	return values
}

// listMeasures sets p.Measures. The main ones are those that the scenario gives a meaning.
func (p *Plan) listMeasures() error {
	first := p.files[0]
	sends := slices.ContainsFunc(first.Statements, sendsRecords)
	hasVariant := slices.ContainsFunc(p.files, func(f *scenario.File) bool {
		return f.Scope.Protocol != nil
	})
	if !sends && len(first.Scope.Measures) == 0 {
		return fmt.Errorf("%s has nothing to measure; add a produce, send or load statement, or "+
			"name a value with as=", readable.Line(p.Name))
	}
	for _, m := range Measures() {
		p.addMeasure(m.Name, m.Unit, m.Main && sends)
	}
	for _, r := range readCluster(&player.Result{}) {
		isOfVariants := r.name == "diverged" || r.name == "violated"
		isOfRacks := r.name == "cross-rack-bytes" && len(first.Scope.Racks()) > 1
		p.addMeasure(r.name, r.unit, (isOfVariants && hasVariant) || isOfRacks)
	}
	return p.addNamedMeasures()
}

func (p *Plan) addNamedMeasures() error {
	named := p.files[0].Scope.Measures
	for _, file := range p.files {
		if !slices.Equal(file.Scope.Measures, named) {
			return errors.New("every combination must have the same measures; do not vary as=")
		}
	}
	units := map[scenario.Kind]string{
		scenario.Number: Count, scenario.Time: Milliseconds, scenario.Truth: Share,
	}
	for _, own := range named {
		m := Measure{Name: own.Name, Unit: units[own.Kind]}
		clashes := func(other Measure) bool {
			return strings.EqualFold(other.Name, m.Name) || other.field() == m.field()
		}
		if slices.ContainsFunc(p.Measures, clashes) || slices.Contains(runFields, m.field()) {
			return fmt.Errorf("a sweep already reports %s; choose another name after as=", m.Name)
		}
		p.addMeasure(m.Name, m.Unit, true)
	}
	return nil
}

func (p *Plan) addMeasure(name, unit string, main bool) {
	p.Measures = append(p.Measures, Measure{name, unit, main, len(p.Measures)})
}
