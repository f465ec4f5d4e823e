package main

import (
	"go/ast"
	"go/token"
	"strings"
)

// ban is a source of nondeterminism and its replacement.
type ban struct {
	name    string // an import path in bannedImports, and a rule name in bannedCalls
	instead string
}

// bannedImports lists the packages that deterministic code must not import. A trailing slash
// matches all subpackages.
var bannedImports = []ban{
	{"sync", "remove it: a shard is single-threaded"},
	{"sync/", "remove it: a shard is single-threaded"},
	{"context", "*task.Task, which supports cancellation and deadlines"},
	{"os", "env.Disk"},
	{"os/", "env.Disk; signals and processes belong in cmd"},
	{"io/ioutil", "env.Disk"},
	{"path/filepath", "path: names in a log directory use slashes"},
	{"net", "env.Network"},
	{"net/", "env.Network"},
	{"crypto/rand", "env.Random, forked for the purpose"},
	{"math/rand", "env.Random, forked for the purpose"},
	{"math/rand/", "env.Random, forked for the purpose"},
	{"hash/maphash", "hash/fnv or hash/crc32: maphash is seeded per process"},
	{"compress/", "klauspost/compress, pinned in go.mod: stdlib output varies by Go version"},
	{"unsafe", "encoding/binary, or a slice of the buffer"},
	{"runtime", "remove it: broker logic must not depend on threads, memory or the GC"},
	{"runtime/", "move runtime profiling and tracing to cmd"},
	{"syscall", "env.Disk or env.Network"},
	{"log", "env.Trace, or return an error"},
	{"log/", "env.Trace, or return an error"},
	{"plugin", "an import"},
	{"unique", "the value itself"},
	{"weak", "an owner that releases the object explicitly"},
}

// bannedCalls maps nondeterministic functions and methods to the rules that they violate.
var bannedCalls = map[string]ban{
	"time.Now":          {"clock", "env.Clock.Now for timeouts, Wall for records"},
	"time.Since":        {"clock", "kafka.Instant.Since on env.Clock.Now"},
	"time.Until":        {"clock", "a deadline as a kafka.Instant"},
	"time.Sleep":        {"clock", "(*task.Task).Sleep"},
	"time.After":        {"clock", "a wait with a deadline: task.Signal, task.Future"},
	"time.AfterFunc":    {"clock", "task.Timer"},
	"time.NewTimer":     {"clock", "task.Timer"},
	"time.NewTicker":    {"clock", "a task that sleeps in a loop"},
	"time.Tick":         {"clock", "a task that sleeps in a loop"},
	"time.Local":        {"clock", "time.UTC: the machine's zone is not part of the seed"},
	"time.Time.Local":   {"clock", "time.Time.UTC"},
	"time.LoadLocation": {"clock", "time.UTC: the zone files are not part of the seed"},

	"maps.Keys":       {"map-keys", "order.Map, or a sorted slice of the keys kept beside the map"},
	"maps.Values":     {"map-keys", "order.Map, or a slice kept beside the map"},
	"maps.All":        {"map-keys", "order.Map"},
	"maps.DeleteFunc": {"map-keys", "a loop over order.Map"},

	"reflect.Value.MapKeys":  {"map-keys", "order.Map"},
	"reflect.Value.MapRange": {"map-keys", "order.Map"},
	"reflect.Value.Seq":      {"map-keys", "order.Map"},
	"reflect.Value.Seq2":     {"map-keys", "order.Map"},
}

// eachDeterministic visits the non-test files of the deterministic packages.
func (t *tree) eachDeterministic(visit func(p *pkg, f *file)) {
	t.eachFile(func(p *pkg, f *file) {
		if isDeterministic(p.dir) && !f.test {
			visit(p, f)
		}
	})
}

func checkBannedImports(t *tree) {
	t.eachDeterministic(func(p *pkg, f *file) {
		t.eachImport(f, func(spec *ast.ImportSpec, path string) {
			if path == "log/slog" && !inBroker(p.dir) {
				// the stream engine may import slog: it is a client library that writes to its caller's logger
				return
			}
			for _, b := range bannedImports {
				below := strings.HasSuffix(b.name, "/") && strings.HasPrefix(path, b.name)
				if path == b.name || below {
					t.reportAt(f, spec.Pos(), "banned-import",
						"deterministic code must not import "+path, b.instead)
					return
				}
			}
		})
	})
}

// checkStatements reports the violations that need no type information: go, chan, select and %p.
// checkTypes reports ranging over a channel.
func checkStatements(t *tree) {
	t.eachDeterministic(func(_ *pkg, f *file) {
		ast.Inspect(f.syntax, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.GoStmt:
				t.reportAt(f, n.Pos(), "goroutine", "goroutine scheduling is nondeterministic",
					"task.Loop.Spawn")
			case *ast.SelectStmt:
				t.reportAt(f, n.Pos(), "select", "select picks a case at random",
					"one task.Signal or task.Future with a deadline")
			case *ast.ChanType:
				t.reportChannel(f, n.Pos())
			case *ast.SendStmt:
				t.reportChannel(f, n.Pos())
			case *ast.UnaryExpr:
				if n.Op == token.ARROW {
					t.reportChannel(f, n.Pos())
				}
			case *ast.BasicLit:
				if n.Kind == token.STRING && strings.Contains(n.Value, "%p") {
					t.reportAt(f, n.Pos(), "pointer-format", "an address differs from run to run",
						"print a name or ID")
				}
			}
			return true
		})
	})
}

func (t *tree) reportChannel(f *file, at token.Pos) {
	t.reportAt(f, at, "channel", "a channel hands control to the runtime's scheduler",
		"task.Queue, task.Signal or task.Future; env.Shards between shards")
}

// checkGlobals reports package variables and init functions. It allows sentinel errors and blank
// variables, which assert that a type implements an interface.
func checkGlobals(t *tree) {
	t.eachDeterministic(func(_ *pkg, f *file) {
		for _, declaration := range f.syntax.Decls {
			switch d := declaration.(type) {
			case *ast.FuncDecl:
				if d.Recv == nil && d.Name.Name == "init" {
					t.reportAt(f, d.Pos(), "init", "init runs outside the simulation",
						"a constructor that the owner calls")
				}
			case *ast.GenDecl:
				if d.Tok == token.VAR {
					t.checkVariables(f, d)
				}
			}
		}
	})
}

func (t *tree) checkVariables(f *file, d *ast.GenDecl) {
	for _, s := range d.Specs {
		spec := s.(*ast.ValueSpec)
		for i, name := range spec.Names {
			if name.Name == "_" || i < len(spec.Values) && isSentinel(name.Name, spec.Values[i]) {
				continue
			}
			t.reportAt(f, name.Pos(), "package-variable",
				name.Name+" outlives the run and is shared by all nodes of a simulation",
				"a struct field, a constant, or a function with a switch")
		}
	}
}

// isSentinel reports whether a variable is ErrX = errors.New("...") or its re-export,
// ErrX = pkg.ErrX.
func isSentinel(name string, value ast.Expr) bool {
	if alias, ok := value.(*ast.SelectorExpr); ok {
		return strings.HasPrefix(name, "Err") && alias.Sel.Name == name
	}
	call, ok := value.(*ast.CallExpr)
	if !ok || !strings.HasPrefix(name, "Err") && !strings.HasPrefix(name, "err") {
		return false
	}
	fn, ok := call.Fun.(*ast.SelectorExpr)
	if !ok || fn.Sel.Name != "New" {
		return false
	}
	from, ok := fn.X.(*ast.Ident)
	return ok && from.Name == "errors"
}

// checkSignatures reports adjacent int64 parameters, which a caller can swap by mistake.
func checkSignatures(t *tree) {
	t.eachDeterministic(func(p *pkg, f *file) {
		if !inBroker(p.dir) {
			return // the stream engine is exempt: like franz-go, it uses plain int64 offsets and timestamps
		}
		ast.Inspect(f.syntax, func(n ast.Node) bool {
			fn, ok := n.(*ast.FuncType)
			if !ok {
				return true
			}
			row := 0
			for _, field := range fn.Params.List {
				id, bare := field.Type.(*ast.Ident)
				if !bare || id.Name != "int64" {
					row = 0
					continue
				}
				if row += max(1, len(field.Names)); row >= 2 {
					t.reportAt(f, field.Pos(), "bare-int64",
						"adjacent int64 parameters are easily swapped",
						"the types of core/kafka (Offset, Position, Timestamp ...) or one of your own")
					break
				}
			}
			return true
		})
	})
}

// checkSleepingTests reports tests that sleep, which makes them slow on a fast machine and flaky on
// a slow one. It recognises package time only by the identifier "time", since test files are not
// type-checked.
func checkSleepingTests(t *tree) {
	t.eachFile(func(_ *pkg, f *file) {
		if !f.test {
			return
		}
		ast.Inspect(f.syntax, func(n ast.Node) bool {
			selector, ok := n.(*ast.SelectorExpr)
			if !ok {
				return true
			}
			from, ok := selector.X.(*ast.Ident)
			if !ok || from.Name != "time" {
				return true
			}
			switch selector.Sel.Name {
			case "Sleep", "Tick", "NewTicker":
				t.reportAt(f, selector.Pos(), "sleeping-test",
					"time."+selector.Sel.Name+" makes the test depend on the machine's speed",
					"wait for the event itself, or drive a loop's clock")
			}
			return true
		})
	})
}
