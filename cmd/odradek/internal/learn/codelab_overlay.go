package learn

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// answerName is the name of the student's file within the package.
const answerName = "your_answer.go"

// limitsSource ends the tests before an endless loop or recursion exhausts the machine's memory.
const limitsSource = `package %s

import (
	"runtime"
	"runtime/debug"
	"time"
)

func init() {
	debug.SetMaxStack(32 << 20)
	go func() {
		var stats runtime.MemStats
		for range time.Tick(20 * time.Millisecond) {
			runtime.ReadMemStats(&stats)
			if stats.HeapAlloc > 512<<20 {
				panic("the tests use more than 512 MiB; look for an endless loop")
			}
		}
	}()
}
`

// method is the method that a lab asks for.
type method struct {
	packageName string
	declaration *ast.FuncDecl
}

// parseStub returns the method with which a lab's starting file ends.
func parseStub(stub string) (method, error) {
	file, err := parseGo("stub", stub)
	if err != nil {
		return method{}, err
	}
	return method{file.Name.Name, file.Decls[len(file.Decls)-1].(*ast.FuncDecl)}, nil
}

func parseGo(name, text string) (*ast.File, error) {
	return parser.ParseFile(token.NewFileSet(), name, text, parser.SkipObjectResolution)
}

// find returns a file's declaration of the method, or nil.
func (m method) find(file *ast.File) *ast.FuncDecl {
	for _, declaration := range file.Decls {
		function, ok := declaration.(*ast.FuncDecl)
		if ok && signature(function) == signature(m.declaration) {
			return function
		}
	}
	return nil
}

// signature formats a function's declaration without the names of its parameters.
func signature(f *ast.FuncDecl) string {
	return strings.TrimSpace(fmt.Sprintf("func (%s) %s(%s) %s",
		typeList(f.Recv), f.Name.Name, typeList(f.Type.Params), typeList(f.Type.Results)))
}

func typeList(fields *ast.FieldList) string {
	if fields == nil {
		return ""
	}
	var names []string
	for _, field := range fields.List {
		names = append(names, types.ExprString(field.Type))
	}
	return strings.Join(names, ", ")
}

// checkDeclared finds the mistakes that the compiler would report in other files than the answer.
func (m method) checkDeclared(answer labAnswer) error {
	file, err := parseGo(answer.Path, answer.Text)
	if err != nil {
		return err
	}
	if file.Name.Name != m.packageName || m.find(file) == nil {
		return fmt.Errorf("%s must be in package %s and declare %s",
			answer.Path, m.packageName, signature(m.declaration))
	}
	return nil
}

// writeOverlay adds the answer to the package. The real method is renamed to _, which makes it
// impossible to call, but keeps its file's imports in use.
func (g grading) writeOverlay(m method) (string, error) {
	source, err := os.ReadFile(filepath.Join(g.tool.Root, g.lab.Source))
	if err != nil {
		return "", err
	}
	file, err := parseGo(g.lab.Source, string(source))
	if err != nil {
		return "", err
	}
	original := m.find(file)
	if original == nil {
		return "", errMismatch(signature(m.declaration) + " in " + g.lab.Source)
	}
	from := int(original.Name.Pos() - file.FileStart)
	source = slices.Replace(source, from, from+len(original.Name.Name), '_')

	// The constraint keeps the student's file out of the package in whose directory it is saved.
	answer := strings.Replace(g.answer.Text, "//go:build ", "// ", 1)
	return g.tool.WriteOverlay(map[string][]byte{
		g.lab.Source:                           source,
		path.Join(g.dir, answerName):           []byte(answer),
		path.Join(g.dir, "lab_limits_test.go"): fmt.Appendf(nil, limitsSource, m.packageName),
	})
}
