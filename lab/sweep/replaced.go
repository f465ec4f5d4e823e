package sweep

import (
	"fmt"
	"slices"
	"strings"

	"odradek/core/metadata/config"
	"odradek/lab/scenario"
)

// checkFactors looks for lines that replace a varied value with one of their own. The runs then
// still differ by chance, so comparing their results would not reveal it.
func (p *Plan) checkFactors() error {
	stride := len(p.files)
	for _, f := range p.Factors {
		stride /= len(f.Values)
		if len(f.Values) == 1 {
			continue
		}
		if err := p.checkFactor(f.Name, p.files[0], p.files[stride]); err != nil {
			return err
		}
	}
	return nil
}

// checkFactor takes two files that differ only in one factor. It is an error if no record is sent
// with the varied value, and a caveat if only some may be.
func (p *Plan) checkFactor(name string, file, other *scenario.File) error {
	declares := func(s *scenario.Statement) bool {
		return s.Name == "param" && strings.Contains(s.Text, " "+name+"=")
	}
	if slices.ContainsFunc(file.Statements, declares) {
		return nil
	}
	firstSend := slices.IndexFunc(file.Statements, sendsRecords)
	for i, s := range file.Statements {
		if s.Name == name && s.Has("between") {
			p.caveats = append(p.caveats, fmt.Sprintf("The varied %s does not apply to the links of "+
				"line %d; to vary those, use a param there: %s", name, s.Line, s.Text))
		}
		if s.Text != other.Statements[i].Text || !replaces(s, name) {
			continue
		}
		everywhere := len(s.Settings) == 0 || len(file.Scope.Topics) == 1
		if i < firstSend && everywhere {
			err := fmt.Errorf("this line replaces the varied %s before the first record is sent; "+
				"use a param here, and vary that", name)
			return &scenario.Error{File: file.Name, Line: s.Line, Err: err}
		}
		p.caveats = append(p.caveats,
			fmt.Sprintf("Line %d replaces the varied %s: %s", s.Line, name, s.Text))
	}
	p.caveats = slices.Compact(slices.Sorted(slices.Values(p.caveats))) // lines may be repeated
	return nil
}

// replaces reports whether a statement sets the same thing as the override with this name.
func replaces(s *scenario.Statement, name string) bool {
	switch s.Name {
	case "latency":
		return (name == "latency" || name == "jitter") && !s.Has("between")
	case "bandwidth", "packet-loss":
		return name == s.Name && !s.Has("between")
	case "disk":
		return s.Has(name) && !s.Has("on")
	case "topic":
		return hasSetting(s, name)
	case "alter":
		return hasSetting(s, name) || hasSetting(s, strings.TrimPrefix(name, s.Get("topic")+"."))
	}
	return false
}

// hasSetting takes the name of a topic setting, or of the broker setting that is its default.
func hasSetting(s *scenario.Statement, name string) bool {
	isDefault := func(synonym config.Synonym) bool { return synonym.Name == name }
	return slices.ContainsFunc(s.Settings, func(setting scenario.Setting) bool {
		definition, _ := config.Topic(setting.Name)
		return setting.Name == name || slices.ContainsFunc(definition.Synonyms, isDefault)
	})
}
