package source

import (
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"odradek/connect"
	"odradek/connect/postgres/internal/source/catalog"
	"odradek/connect/postgres/internal/source/event"
)

// maskSettings are in order of precedence: the first that matches a column hides the most.
var maskSettings = []connect.Setting{
	{Name: "column.mask.with.", Prefix: true,
		Doc: "column.mask.with.N.chars lists the columns whose values become N asterisks. That " +
			"includes NULL. The columns must have a character type. It overrides hashing and " +
			"truncation."},
	{Name: "column.mask.hash.", Prefix: true,
		Doc: "column.mask.hash.[v2.]ALGORITHM.with.salt.SALT lists the columns to hash. They must " +
			"have a character type. The hash, such as SHA-256, is hexadecimal and is cut to the " +
			"column's length. It overrides truncation."},
	{Name: "column.truncate.to.", Prefix: true,
		Doc: "column.truncate.to.N.chars lists the columns to cut to N characters or bytes. The " +
			"smallest N applies. An array or a number is an error, unless the entry matches every " +
			"column of its table. Such values then stay whole."},
}

var (
	lengthName = regexp.MustCompile(
		`^column\.(?:mask\.with\.(\d{1,6})|truncate\.to\.(\d{1,9}))\.chars$`)
	hashName = regexp.MustCompile(`^column\.mask\.hash\.(v2\.)?([^.]+)\.with\.salt\.(.+)$`)
)

// maskRule is one of maskSettings.
type maskRule struct {
	setting         string // without the salt
	columns         patterns
	truncates       bool
	length          int
	algorithm, salt string
	serialized      bool
}

func (p *parser) maskRules() (rules []maskRule) {
	for _, setting := range maskSettings {
		for _, rest := range slices.Sorted(maps.Keys(p.Prefixed(setting.Name))) {
			name := setting.Name + rest
			rule := maskRule{setting: setting.Name + "*", columns: p.patterns(name, p.String(name))}
			if m := lengthName.FindStringSubmatch(name); m != nil {
				rule.length, _ = strconv.Atoi(m[1] + m[2]) // at most 9 digits
				rule.truncates = m[2] != ""
			} else if m := hashName.FindStringSubmatch(name); m != nil {
				rule.algorithm = strings.ToUpper(strings.ReplaceAll(m[2], "-", ""))
				rule.serialized, rule.salt = m[1] == "", m[3]
				p.require(event.MaskHashes[rule.algorithm] != nil, name,
					"the algorithm must be MD5, SHA-1, SHA-224, SHA-256, SHA-384, SHA-512, SHA3-256 or SHA3-512")
			} else {
				usage, _, _ := strings.Cut(setting.Doc, ". ")
				p.require(false, name, "malformed name: "+usage+".")
			}
			rules = append(rules, rule)
		}
	}
	// Of several truncations, the shortest applies.
	if i := slices.IndexFunc(rules, func(r maskRule) bool { return r.truncates }); i >= 0 {
		slices.SortFunc(rules[i:], func(a, b maskRule) int { return a.length - b.length })
	}
	return rules
}

// mask returns the mask of a column that entries match by the given qualified names, or nil.
// It rejects a mask for a type that it does not fit. Debezium would send such a column unmasked.
func (s *source) mask(
	names []string, t catalog.Type, codec event.ColumnCodec,
) (*event.Mask, error) {
	const remedy = "omit the column with column.exclude.list or column.include.list"
	for _, rule := range s.masks {
		switch {
		case !slices.ContainsFunc(names, rule.columns.match):
		case rule.truncates && event.CanTruncate(codec):
			return event.TruncateMask(t, codec, rule.length), nil
		case rule.truncates:
			if slices.ContainsFunc(names, rule.singlesOut) {
				return nil, fmt.Errorf("truncate column %s: %s is neither text nor bytes; "+
					"change the entry, or %s", names[0], t.Name, remedy)
			}
		case !event.IsCharacter(t):
			return nil, fmt.Errorf("mask column %s: %s is not a character type; %s",
				names[0], t.Name, remedy)
		case rule.algorithm != "":
			return event.HashMask(t, event.MaskHashes[rule.algorithm](), rule.salt, rule.serialized), nil
		default:
			return event.AsteriskMask(rule.length), nil
		}
	}
	return nil, nil
}

// singlesOut reports whether an entry matches a column, but not every column of its table.
func (r maskRule) singlesOut(name string) bool {
	other := name[:strings.LastIndex(name, ".")] + ".any_other"
	return slices.ContainsFunc(r.columns, func(pattern *regexp.Regexp) bool {
		return pattern.MatchString(name) && !pattern.MatchString(other)
	})
}

// protectKey rejects a confidential column in the record key, where a mask would merge the keys of
// different rows. A truncated column fails only at a value that is too long.
func protectKey(c *event.Column, name string) error {
	revealed := fmt.Errorf("record keys would have the hidden column %s in clear; choose another key "+
		"with message.key.columns, or accept that with %s", name, clearKeysSetting)
	if !c.Mask.Truncates() {
		return revealed
	}
	decode, truncate := c.Decode, c.Mask.Apply
	c.Decode = func(text string) (any, error) {
		value, err := decode(text)
		if err == nil && !reflect.DeepEqual(value, truncate(value)) {
			return nil, revealed
		}
		return value, err
	}
	c.Confidential = false
	return nil
}
