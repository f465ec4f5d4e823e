package main

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"odradek/dev/museum/internal/mutate"
	"odradek/sim/seedrun"
)

// block is a basic block with a coverage counter.
type block struct {
	File     string
	From, To position // [From, To)
}

type position struct{ Line, Column int }

func (p position) before(q position) bool {
	return p.Line < q.Line || p.Line == q.Line && p.Column < q.Column
}

// builtFile is the file of the seeds program that each build replaces with generated code, which
// gives the program access to the counters and mutation switches.
const builtFile = "sim/seedrun/seeds/built.go"

// instrument adds a coverage counter to each block of the packages. It returns the instrumented
// sources, and the blocks in counter order.
func instrument(packages []*mutate.Package) (map[string][]byte, []block, error) {
	replaced := map[string][]byte{}
	var blocks []block
	var paths, counters []string
	for i, p := range packages {
		var variables []string
		for j, name := range p.Files() {
			variable := fmt.Sprintf("MuseumCounters%d", j)
			out, err := seedrun.GoTool{}.Run(context.Background(), "tool", "cover", "-mode=set",
				"-var="+variable, name)
			if err != nil {
				return nil, nil, fmt.Errorf("instrument %s: %w", name, err)
			}
			replaced[name], variables = out, append(variables, variable)
			counters = append(counters, fmt.Sprintf("p%d.%s.Count[:],", i, variable))
			blocks = append(blocks, blocksOf(name, out)...)
		}
		paths = append(paths, importable(replaced, p.Path, variables...))
	}
	replaced[builtFile] = generateBuiltFile(paths, counters, nil)
	return replaced, blocks, nil
}

// plant returns sources that contain all the mutations, numbered from 1. It skips nil entries.
func plant(packages []*mutate.Package, mutations []*mutate.Mutation) map[string][]byte {
	all := changes{}
	for i, m := range mutations {
		if m != nil {
			all.add(m.File, i+1, m.Change())
		}
	}
	return all.sources(packages, func(int) bool { return true })
}

// changes holds the changes in one build, by file and by the number that enables them.
type changes map[string]map[int]mutate.Change

func (all changes) add(file string, number int, c mutate.Change) {
	if all[file] == nil {
		all[file] = map[int]mutate.Change{}
	}
	all[file][number] = c
}

// sources returns the replacement files for a build with these changes. runsSeeds reports whether
// the seeds program must be able to enable a change, for which it imports the changed package.
func (all changes) sources(packages []*mutate.Package,
	runsSeeds func(number int) bool) map[string][]byte {
	replaced := map[string][]byte{}
	var paths, choices []string
	greatest := 0
	for _, numbered := range all {
		for number := range numbered {
			greatest = max(greatest, number)
		}
	}
	for _, p := range packages {
		var dir string
		var numbers []int
		for _, name := range p.Files() {
			if numbered := all[name]; numbered != nil {
				replaced[name], dir = p.Together(name, numbered), filepath.Dir(name)
				numbers = slices.AppendSeq(numbers, maps.Keys(numbered))
			}
		}
		if dir == "" {
			continue
		}
		replaced[filepath.Join(dir, "museum_mutation.go")] = fmt.Appendf(nil, switchesSource,
			p.Name(), mutate.Chosen, greatest+1, bugVariable, mutate.Reached)
		if !slices.ContainsFunc(numbers, runsSeeds) {
			continue
		}
		choices = append(choices, fmt.Sprintf(choiceSource, len(paths), mutate.Chosen, mutate.Reached))
		paths = append(paths, importable(replaced, p.Path, mutate.Chosen, mutate.Reached))
	}
	replaced[builtFile] = generateBuiltFile(paths, nil, choices)
	return replaced
}

// switchesSource is the template of a file that declares a package's switches: an array with one
// bool for each mutation. The seeds program sets the switches before each run. A test binary sets
// one at startup, from the environment variable bugVariable.
const switchesSource = `package %s

import (
	museumos "os"
	museumstrconv "strconv"
)

var %[2]s = func() (on [%[3]d]bool) {
	number, _ := museumstrconv.Atoi(museumos.Getenv(%[4]q))
	on[number] = true
	return on
}()

var %[5]s [%[3]d]bool
`

// choiceSource is the template of one package's part of the function choose in builtFile.
const choiceSource = `reached = reached || p%[1]d.%[3]s[mutation]
p%[1]d.%[2]s[mutation], p%[1]d.%[3]s[mutation] = on, false`

// importable returns a path from which builtFile can import a package's variables. An internal
// package cannot be imported directly, so importable adds to replaced a bridge package that exports
// pointers to the variables.
func importable(replaced map[string][]byte, path string, variables ...string) string {
	for operator := "&"; ; operator = "" {
		i := strings.LastIndex(path, "/internal/")
		if i < 0 {
			return path
		}
		source := fmt.Appendf(nil, "package bridge\n\nimport p %q\n", path)
		for _, name := range variables {
			source = fmt.Appendf(source, "var %s = %sp.%s\n", name, operator, name)
		}
		path = path[:i] + "/museumbridge" + strings.TrimPrefix(path[i:], "/internal")
		_, dir, _ := strings.Cut(path, "/") // dir is the import path without the module name
		replaced[filepath.Join(dir, "bridge.go")] = source
	}
}

// generateBuiltFile returns the source of builtFile. It imports paths as p0, p1 and so on.
func generateBuiltFile(paths, counters, choices []string) []byte {
	var b bytes.Buffer
	b.WriteString("package main\n\nimport (\n")
	for i, path := range paths {
		fmt.Fprintf(&b, "\tp%d %q\n", i, path)
	}
	fmt.Fprintf(&b, ")\n\nfunc counters() [][]uint32 {\n\treturn [][]uint32{\n%s\n}\n}\n",
		strings.Join(counters, "\n"))
	fmt.Fprintf(&b, "\nfunc choose(mutation int, on bool) (reached bool) {\n%s\nreturn reached\n}\n",
		strings.Join(choices, "\n"))
	return b.Bytes()
}

// blockLine matches a block in the cover tool's output: the first line, the last line, and both
// columns packed into one number.
var blockLine = regexp.MustCompile(`(?m)^\t\t(\d+), (\d+), 0x([0-9a-f]+), // \[\d+\]$`)

func blocksOf(name string, instrumented []byte) (blocks []block) {
	for _, found := range blockLine.FindAllSubmatch(instrumented, -1) {
		number := func(i, base int) int {
			n, err := strconv.ParseInt(string(found[i]), base, 64)
			if err != nil {
				panic(err) // cannot happen: blockLine matches only digits, and the numbers are small
			}
			return int(n)
		}
		columns := number(3, 16)
		blocks = append(blocks, block{name, position{number(1, 10), columns & 0xffff},
			position{number(2, 10), columns >> 16}})
	}
	return blocks
}
