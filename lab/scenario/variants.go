package scenario

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"odradek/lab/protocols"
)

// Protocol is the result of the variants that a scenario selects.
type Protocol struct {
	protocols.Protocol
	// Name is as the scenario gives it.
	Name string

	// brokerSettings are the Settings, validated and with canonical values.
	brokerSettings []Setting
	// applied has the names of the variants that have been applied.
	applied []string
}

// Has reports whether a protocol, which is nil for the default, names this variant. The Base of a
// variant does not count, because the variant may have replaced its rules.
func (p *Protocol) Has(name string) bool {
	if p == nil {
		return name == protocols.Default
	}
	return slices.Contains(strings.Split(p.Name, "+"), name)
}

// CheckVariants validates the variants that a program adds to the built-in ones.
func CheckVariants(own []protocols.Variant) error {
	known := protocols.All()
	for _, v := range own {
		if err := checkVariant(v, known); err != nil {
			return fmt.Errorf("variant %.50q: %w", v.Name, err)
		}
		known = append(known, v)
	}
	return nil
}

func checkVariant(v protocols.Variant, earlier []protocols.Variant) error {
	if _, err := parseIdentifier(v.Name, nil); err != nil {
		return err
	}
	switch {
	case indexOfVariant(protocols.All(), v.Name) >= 0:
		return errors.New("a built-in variant has this name; choose another, and use Base to build on it")
	case indexOfVariant(earlier, v.Name) >= 0:
		return errors.New("two variants have this name")
	case v.Apply == nil && v.Base == "":
		return errors.New("it changes nothing; set Apply")
	}
	_, err := findProtocol(v.Name, append(slices.Clone(earlier), v))
	return err
}

func indexOfVariant(known []protocols.Variant, name string) int {
	return slices.IndexFunc(known, func(v protocols.Variant) bool { return v.Name == name })
}

// findProtocol returns the protocol with the given variants, whose names are joined by "+". It
// returns nil for the default.
func findProtocol(names string, known []protocols.Variant) (*Protocol, error) {
	if names == protocols.Default {
		return nil, nil
	}
	p := &Protocol{Name: names}
	if err := p.apply(names, known); err != nil {
		return nil, err
	}
	for _, name := range p.Waived {
		if _, err := ruleName.Parse(name, nil); err != nil {
			return nil, fmt.Errorf("in Waived: %w", err)
		}
	}
	for _, text := range p.Settings {
		setting, err := parseProtocolSetting(text)
		if err != nil {
			return nil, fmt.Errorf("in Settings: %.100q: %w", text, err)
		}
		p.brokerSettings = append(p.brokerSettings, setting)
	}
	return p, nil
}

// apply applies the bases of all named variants first, and each variant only once, so that no base
// undoes a variant.
func (p *Protocol) apply(names string, known []protocols.Variant) error {
	var named []protocols.Variant
	for name := range strings.SplitSeq(names, "+") {
		i := indexOfVariant(known, name)
		if i < 0 {
			return fmt.Errorf("unknown variant %.40q; the variants are:\n%s", name, ListVariants(known))
		}
		if name == protocols.Default {
			return fmt.Errorf("%s cannot be combined with a variant; remove it", protocols.Default)
		}
		v := known[i]
		named = append(named, v)
		if v.Base != "" && v.Base != protocols.Default {
			// A base is an earlier variant, so there is no cycle.
			if err := p.apply(v.Base, known[:i]); err != nil {
				return fmt.Errorf("in Base, which must be listed earlier: %w", err)
			}
		}
	}
	for _, v := range named {
		if v.Apply != nil && !slices.Contains(p.applied, v.Name) {
			p.applied = append(p.applied, v.Name)
			v.Apply(&p.Protocol)
		}
	}
	return nil
}

func parseProtocolSetting(text string) (Setting, error) {
	name, value, found := strings.Cut(text, "=")
	if !found {
		return Setting{}, errors.New("expected NAME=VALUE")
	}
	value, err := brokerSetting(name, value)
	return Setting{Name: name, Value: value}, err
}

// ListVariants returns an indented line for each variant, without a final newline.
func ListVariants(all []protocols.Variant) string {
	var lines []string
	for _, v := range all {
		line := fmt.Sprintf("  %-19s %s", v.Name, v.Summary)
		lines = append(lines, strings.TrimRight(line, " "))
	}
	return strings.Join(lines, "\n")
}
