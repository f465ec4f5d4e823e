package main

import (
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// The simulator's rules are read from the source of its checkers. A string literal names a rule if
//
//   - it has a prefix, like "I-StrongISR";
//   - a sentence follows it in a call or a composite literal;
//   - it is the first argument of a method Violation;
//   - it is the value of a constant, field or type whose name starts or ends with "rule"; or
//   - one of the comments below mentions it.
//
// A rule's description is that sentence, which a failing run prints. A comment beside the check
// adds to it, or stands in for it. A limit is something that the check does not examine. An
// exemption is a violation that it finds and tolerates; see sim/exempt.
//
//	// Rule I-StrongISR: TEXT
//	// Limit of I-StrongISR: TEXT
//	// Exemption from I-StrongISR: TEXT
//	var someCase = exempt.New("some-case")
//
// The text ends with its paragraph, or at the next such line. A rule without a description is an
// error, and so is a comment about a name that no string literal has. An exemption needs its
// comment, its variable and a use of that variable.

// checkerDirs are the directories that are searched for rules, with their subdirectories. A rule
// belongs to the first file that names it.
var checkerDirs = []string{
	"sim/invariants",
	"jepsen/check",
	"sim",
	"streams/streamstest",
	"connect/internal/simulation",
	"schema/registry/internal/simulation",
}

// toolDirs are left out. Their rules are about a user's application or a search, not the broker.
var toolDirs = []string{"sim/apprun", "sim/explore"}

var (
	prefixedRule   = regexp.MustCompile(`^[A-Z]{1,2}-[A-Z][A-Za-z]+$`)
	plainRule      = regexp.MustCompile(`^[a-z]+(-[a-z]+)*$`)
	ruleIdentifier = regexp.MustCompile(`^[Rr]ule|Rule$`)
	ruleSentence   = regexp.MustCompile(`^[A-Z].* .*\.$`)
	ruleComment    = regexp.MustCompile(`^(Rule|Limit of|Exemption from) ([A-Za-z-]+): (.*)`)
)

// simRule is a named rule of the simulator.
type simRule struct {
	name string
	// file is the first file that names the rule. It is empty if only comments do.
	file                string
	description, limits []string
	exemptions          []exemption
}

// exemption is a case that a rule tolerates.
type exemption struct{ name, text string }

// ruleSet holds the rules by name.
type ruleSet map[string]*simRule

// findRules returns the rules of the repository at root, sorted by name.
func findRules(root string) ([]*simRule, error) {
	files, err := parseCheckers(os.DirFS(root))
	if err != nil {
		return nil, err
	}
	set := ruleSet{}
	for _, f := range files {
		ast.Inspect(f.syntax, func(node ast.Node) bool {
			set.readCode(f.path, node)
			return true
		})
	}
	names, problems := findExemptions(files)
	for _, f := range files {
		for _, group := range f.syntax.Comments {
			if count := set.readComment(group.Text(), names[group]); count > 0 && names[group] == "" {
				problems = append(problems, fmt.Errorf("%s: an exemption has no name; put its comment "+
					"above `var NAME = exempt.New(...)`, or make it a `// Limit of`", f.path))
			}
		}
	}
	var rules []*simRule
	for _, name := range slices.Sorted(maps.Keys(set)) {
		r := set[name]
		if r.file == "" {
			r.file = fileWithLiteral(files, name)
		}
		switch {
		case r.file == "":
			problems = append(problems, fmt.Errorf("a comment describes rule %s, which no check "+
				"names; correct or remove the comment", name))
		case len(r.description) == 0:
			problems = append(problems, fmt.Errorf("%s: rule %s has no description; add a comment "+
				"`// Rule %s: ...` beside its check", r.file, name, name))
		}
		rules = append(rules, r)
	}
	return rules, errors.Join(problems...)
}

type checkerFile struct {
	path, source string
	syntax       *ast.File
}

// fileWithLiteral returns the path of the first file that has a quoted text, or "".
func fileWithLiteral(files []checkerFile, text string) string {
	for _, f := range files {
		if strings.Contains(f.source, strconv.Quote(text)) {
			return f.path
		}
	}
	return ""
}

// parseCheckers parses the Go files of checkerDirs, except for tests.
func parseCheckers(repository fs.FS) ([]checkerFile, error) {
	var files []checkerFile
	skipped := slices.Clone(toolDirs)
	visit := func(path string, _ fs.DirEntry, err error) error {
		if slices.Contains(skipped, path) {
			return fs.SkipDir
		}
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		source, err := fs.ReadFile(repository, path)
		if err != nil {
			return err
		}
		mode := parser.ParseComments | parser.SkipObjectResolution
		syntax, err := parser.ParseFile(token.NewFileSet(), path, source, mode)
		files = append(files, checkerFile{path, string(source), syntax})
		return err
	}
	for _, dir := range checkerDirs {
		if err := fs.WalkDir(repository, dir, visit); err != nil {
			return nil, fmt.Errorf("read the simulation rules: %w", err)
		}
		skipped = append(skipped, dir)
	}
	return files, nil
}

func (s ruleSet) get(name string) *simRule {
	if s[name] == nil {
		s[name] = &simRule{name: name}
	}
	return s[name]
}

// declare records that a file names a rule.
func (s ruleSet) declare(file, name string) *simRule {
	r := s.get(name)
	if r.file == "" {
		r.file = file
	}
	return r
}

// readCode records the rules that one node of a syntax tree names.
func (s ruleSet) readCode(file string, node ast.Node) {
	switch node := node.(type) {
	case *ast.BasicLit:
		if name := stringOf(node); prefixedRule.MatchString(name) {
			s.declare(file, name)
		}
	case *ast.CallExpr:
		s.readPairs(file, node.Args)
		if callee, ok := node.Fun.(*ast.SelectorExpr); ok && len(node.Args) > 0 {
			if strings.EqualFold(callee.Sel.Name, "violation") {
				s.readName(file, node.Args[0])
			}
		}
	case *ast.CompositeLit:
		s.readPairs(file, node.Elts)
		if isRuleIdentifier(node.Type) && len(node.Elts) > 0 {
			s.readName(file, node.Elts[0])
		}
	case *ast.KeyValueExpr:
		if isRuleIdentifier(node.Key) {
			s.readName(file, node.Value)
		}
	case *ast.ValueSpec:
		if isRuleIdentifier(node.Names[0]) && len(node.Values) > 0 {
			s.readName(file, node.Values[0])
		}
	}
}

func isRuleIdentifier(e ast.Expr) bool {
	identifier, ok := e.(*ast.Ident)
	return ok && ruleIdentifier.MatchString(identifier.Name)
}

// readName records a name without a prefix, which only its position identifies as a rule.
func (s ruleSet) readName(file string, e ast.Expr) {
	if name := stringOf(e); plainRule.MatchString(name) {
		s.declare(file, name)
	}
}

// readPairs records each name that a sentence follows.
func (s ruleSet) readPairs(file string, list []ast.Expr) {
	for i := 1; i < len(list); i++ {
		name := stringOf(list[i-1])
		sentence := stringOf(list[i])
		isName := prefixedRule.MatchString(name) || plainRule.MatchString(name)
		if !isName || !ruleSentence.MatchString(sentence) {
			continue
		}
		r := s.declare(file, name)
		if !slices.Contains(r.description, sentence) {
			r.description = append(r.description, sentence)
		}
	}
}

// readComment records the descriptions, limits and exemptions in the text of a comment, and returns
// the number of exemptions. name is that of the exemption that is declared below it, if any.
func (s ruleSet) readComment(comment, name string) (exemptions int) {
	lines := strings.Split(comment, "\n")
	for i, line := range lines {
		match := ruleComment.FindStringSubmatch(line)
		if match == nil {
			continue
		}
		text := match[3]
		for _, next := range lines[i+1:] {
			if next == "" || ruleComment.MatchString(next) {
				break
			}
			text += " " + next
		}
		r := s.get(match[2])
		switch match[1] {
		case "Rule":
			r.description = append(r.description, text)
		case "Limit of":
			r.limits = append(r.limits, text)
		default:
			r.exemptions = append(r.exemptions, exemption{name, text})
			exemptions++
		}
	}
	return exemptions
}

// stringOf returns the value of a string literal or a sum of them, and "" for anything else.
func stringOf(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.BasicLit:
		if text, err := strconv.Unquote(e.Value); err == nil && e.Kind == token.STRING {
			return text
		}
	case *ast.BinaryExpr:
		left, right := stringOf(e.X), stringOf(e.Y)
		if e.Op == token.ADD && left != "" && right != "" {
			return left + right
		}
	}
	return ""
}
