package oracle

import (
	"embed"
	"fmt"
	"io/fs"
	"strings"
)

// The scripts, one file for each API.
//
//go:embed scripts/*.txt
var scriptFiles embed.FS

// Script is a parsed sequence of statements.
type Script struct {
	Name       string
	statements []statement
}

// Names returns the single-broker scripts, in the order in which they run.
func Names() []string { return names("") }

// ClusterNames returns the scripts for a three-node cluster.
func ClusterNames() []string { return names("cluster-") }

// SecureNames returns the scripts for a single broker that also has SecureSettings.
func SecureNames() []string { return names("secure-") }

// TieredNames returns the scripts for a single broker that also has TieredSettings.
func TieredNames() []string { return names("tiered-") }

// names returns the scripts with a name prefix such as "cluster-". The empty prefix selects names
// without a dash.
func names(prefix string) []string {
	entries, err := fs.ReadDir(scriptFiles, "scripts")
	if err != nil {
		return nil // unreachable: the directory is embedded
	}
	var names []string
	for _, entry := range entries {
		name := strings.TrimSuffix(entry.Name(), ".txt")
		if name[:strings.IndexByte(name, '-')+1] == prefix {
			names = append(names, name)
		}
	}
	return names
}

// Load parses the named script.
func Load(name string) (Script, error) {
	source, err := scriptFiles.ReadFile("scripts/" + name + ".txt")
	if err != nil {
		return Script{}, fmt.Errorf("unknown script %q; the scripts are %s",
			name, strings.Join(Names(), ", "))
	}
	return Parse(name, string(source))
}

// Parse parses a script. In its strings, "$" expands to a prefix derived from name.
func Parse(name, source string) (Script, error) {
	script := Script{Name: name}
	lines := strings.Split(source, "\n")
	for at := 0; at < len(lines); at++ {
		first := at
		line := strings.TrimSpace(lines[at])
		for depth(line) > 0 && at+1 < len(lines) {
			at++
			line += " " + strings.TrimSpace(lines[at])
		}
		if line == "" {
			continue
		}
		parsed, err := parseStatement(line)
		if err != nil {
			return script, fmt.Errorf("%s.txt:%d: %w", name, first+1, err)
		}
		parsed.line = first + 1
		script.statements = append(script.statements, parsed)
	}
	return script, nil
}

// depth returns the number of unclosed brackets in source.
func depth(source string) int {
	open := 0
	if strings.HasPrefix(source, "#") {
		return 0
	}
	eachOutsideText(source, func(_ int, c rune) {
		switch c {
		case '(', '[', '{':
			open++
		case ')', ']', '}':
			open--
		}
	})
	return open
}

// eachOutsideText visits the characters that are not within quotes.
func eachOutsideText(source string, visit func(at int, c rune)) {
	var quote rune
	escaped := false
	for at, c := range source {
		switch {
		case escaped:
			escaped = false
		case quote == '"' && c == '\\':
			escaped = true
		case quote != 0:
			if c == quote {
				quote = 0
			}
		case c == '"' || c == '`':
			quote = c
		default:
			visit(at, c)
		}
	}
}

// splitOutside splits source at each separator outside quotes and brackets.
func splitOutside(source string, separator rune) []string {
	var parts []string
	open, from := 0, 0
	eachOutsideText(source, func(at int, c rune) {
		switch c {
		case '(', '[', '{':
			open++
		case ')', ']', '}':
			open--
		case separator:
			if open == 0 {
				parts = append(parts, strings.TrimSpace(source[from:at]))
				from = at + 1
			}
		}
	})
	return append(parts, strings.TrimSpace(source[from:]))
}
