package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
	"odradek/dev/testkit/suite"
)

const moduleRoot = "../.."

// adviceSources matches the source files of a broker's errors and of the health report.
var adviceSources = regexp.MustCompile(`^((broker|controller|core|replica|node|netio|diskio)/.*` +
	`|client/(admin|saslcheck)/[^/]*` +
	`|cmd/internal/serve/.*` +
	`|cmd/odradek/internal/(cluster/health|console/overview)[^/]*)\.go$`)

// onlyReport lists the recommended commands that change nothing, and so cannot end a condition.
var onlyReport = []string{
	"acls list", "cluster healing", "cluster health", "dump-log", "features describe",
	"leaders describe", "log-dirs", "remote describe", "remote list", "remote verify",
	"voters describe",
}

// TestEveryRemedyHasATest finds the commands that a broker's errors and the health report
// recommend. Each needs a test that causes the condition, runs the command and checks that the
// condition ends. That test declares it with a line in its comment, such as
//
//	Remedy: controller/cordon.go: configs alter
func TestEveryRemedyHasATest(t *testing.T) {
	t.Parallel()
	root := newRoot(cli.NewConsole())
	recommended := map[string]bool{}
	tested := map[string]string{}
	declaration := regexp.MustCompile(`(?m)^// Remedy: (.*)$`)
	for _, path := range goFiles(t) {
		isTest := strings.HasSuffix(path, "_test.go")
		if !isTest && !adviceSources.MatchString(path) {
			continue
		}
		source, err := os.ReadFile(filepath.Join(moduleRoot, path))
		suite.NoError(t, err)
		if isTest {
			for _, match := range declaration.FindAllSubmatch(source, -1) {
				tested[string(match[1])] = path
			}
			continue
		}
		for _, message := range messagesIn(t, path, source) {
			commands, err := remediesIn(root, message)
			if err != nil {
				t.Errorf("%s: %v", path, err)
			}
			for _, command := range commands {
				recommended[path+": "+command] = true
			}
		}
	}
	for _, remedy := range slices.Sorted(maps.Keys(recommended)) {
		if tested[remedy] == "" {
			t.Errorf("no test declares // Remedy: %s", remedy)
		}
	}
	for _, remedy := range slices.Sorted(maps.Keys(tested)) {
		if !recommended[remedy] {
			t.Errorf("%s declares a remedy that no message has: %s", tested[remedy], remedy)
		}
	}
}

// goFiles returns the paths of the module's Go files, relative to its root.
func goFiles(t *testing.T) (paths []string) {
	skipped := []string{".git", "bin", "node_modules", "testdata"}
	visit := func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && slices.Contains(skipped, entry.Name()):
			return fs.SkipDir
		case strings.HasSuffix(path, ".go"):
			paths = append(paths, path)
		}
		return nil
	}
	suite.NoError(t, fs.WalkDir(os.DirFS(moduleRoot), ".", visit))
	return paths
}

// messagesIn returns the strings of a source file, with concatenations joined. It omits help and
// the descriptions of flags and settings.
func messagesIn(t *testing.T, path string, source []byte) (messages []string) {
	file, err := parser.ParseFile(token.NewFileSet(), path, source, parser.SkipObjectResolution)
	suite.NoError(t, err)
	joined := map[ast.Node]bool{}
	ast.Inspect(file, func(node ast.Node) bool {
		switch node := node.(type) {
		case *ast.CallExpr:
			return !strings.HasPrefix(types.ExprString(node.Fun), "flags.")
		case *ast.KeyValueExpr:
			key, ok := node.Key.(*ast.Ident)
			return !ok || !slices.Contains([]string{"Long", "Example", "Doc"}, key.Name)
		case *ast.BinaryExpr:
			joined[node.X], joined[node.Y] = true, true
		}
		if expression, ok := node.(ast.Expr); ok && !joined[node] {
			messages = append(messages, textOf(expression))
		}
		return true
	})
	return messages
}

// textOf returns the text of a string expression, with a placeholder for each variable part.
func textOf(expression ast.Expr) string {
	switch e := expression.(type) {
	case *ast.BinaryExpr:
		return textOf(e.X) + textOf(e.Y)
	case *ast.BasicLit:
		text, _ := strconv.Unquote(e.Value) // a number has no text
		return text
	}
	return "VALUE"
}

// remediesIn returns the commands in a message that change something, without their arguments. It
// fails at a command whose name is unknown, or is only put together at run time.
func remediesIn(root *cobra.Command, message string) (remedies []string, err error) {
	parts := strings.Split(message, "odradek ")
	for i, part := range parts[1:] {
		line := regexp.MustCompile("^[^`,;]*").FindString(part)
		words := strings.Fields(line)
		command, _, _ := root.Find(words)
		isQuoted := strings.HasSuffix(parts[i], "`")
		isVariable := strings.HasPrefix(line, "VALUE") || strings.HasPrefix(line, "%")
		if command == root && (isQuoted || isVariable) {
			return nil, fmt.Errorf("cannot identify the command in %q", message)
		}
		name := strings.TrimPrefix(command.CommandPath(), "odradek ")
		describes := slices.Contains(words, "--help") || slices.Contains(words, "--settings")
		// Prose that starts with "odradek" finds the root.
		if command != root && !describes && !slices.Contains(onlyReport, name) {
			remedies = append(remedies, name)
		}
	}
	return remedies, nil
}

func TestRemediesAreFoundInAnyForm(t *testing.T) {
	t.Parallel()
	root := newRoot(cli.NewConsole())
	for source, want := range map[string]string{
		`"run odradek " + "cluster " + "drain " + id`:           "cluster drain",
		`"odradek init or " + f("odradek cluster drain %d", 1)`: "init, cluster drain",
		`"use odradek init or odradek cluster drain"`:           "init, cluster drain",
		`"odradek runs as root; see odradek cluster health"`:    "",
		`flags.Bool("a", false, "see odradek init")`:            "",
		`"run odradek " + command`:                              "unknown",
		"\"run `odradek innit`\"":                               "unknown",
	} {
		var got []string
		for _, message := range messagesIn(t, "a.go", []byte("package a; var _ = "+source)) {
			remedies, err := remediesIn(root, message)
			if got = append(got, remedies...); err != nil {
				got = append(got, "unknown")
			}
		}
		if strings.Join(got, ", ") != want {
			t.Errorf("%s: got %q, want %q", source, got, want)
		}
	}
}

// runAdvised runs the command in a message that starts with the given words, as it is printed. The
// placeholders are pairs of a word and its value.
func (b *testBroker) runAdvised(t *testing.T, message, command string, placeholders ...string) {
	t.Helper()
	match := regexp.MustCompile("`odradek (" + command + "[^`]*)`").FindStringSubmatch(message)
	if match == nil {
		t.Fatalf("odradek %s is not recommended in: %s", command, message)
	}
	words := splitWords(match[1])
	for i := range words {
		words[i] = strings.NewReplacer(placeholders...).Replace(words[i])
	}
	b.mustRun(t, "", words...)
}
