package main

import _ "embed"

// release is a Go release whose runtime has been reviewed.
type release struct {
	// tested is the toolchain that TestSeededRuntime uses. Other patch releases are accepted if the
	// edits apply to them.
	tested string
	// edits is applied after commonEdits.
	edits []edit
}

// releases is in ascending order. The package comment describes how to add one.
var releases = []release{
	{"go1.26.8", []edit{
		fixedHashKey("runtime/alg.go"),
		seededMath("hash/maphash/maphash_runtime.go"),
	}},
	{"go1.27.5", []edit{
		fixedHashKey("internal/runtime/maps/runtime_alg.go"),
		seededMath("hash/maphash/maphash.go"),
	}},
}

//go:embed runtime.go.txt
var runtimeAdditions string

// edit replaces a text that must occur count times in a file below GOROOT/src. Without an
// old text, it appends to the file.
type edit struct {
	file     string
	count    int
	old, new string
}

// anyCount is the count of a text that must occur at least once.
const anyCount = -1

// after inserts code on the line of an anchor, so that stack traces keep their line numbers.
func after(file, anchor, code string) edit { return edit{file, 1, anchor, anchor + code} }

// importing declares a function of runtime.go.txt in another package.
func importing(file, name, result string) edit {
	return edit{file: file,
		new: "//go:linkname " + name + " runtime." + name + "\nfunc " + name + "() " + result + "\n"}
}

func fixedHashKey(file string) edit {
	return edit{file, 2, "bootstrapRand()", "uint64(i+1) * 0x9e3779b97f4a7c15"}
}

func unseededHash(file string) edit {
	return edit{"internal/runtime/maps/" + file, anyCount, ", m.seed", ", 0"}
}

func seededMath(file string) edit {
	return edit{file, 1, "runtime_rand runtime.rand\n", "runtime_rand runtime.seededMathRand\n"}
}

// commonEdits applies to every release.
var commonEdits = []edit{
	after("runtime/synctest.go", "\n\tactive  int", "; seededState"),
	{file: "runtime/synctest.go", new: runtimeAdditions},

	// Goroutines take turns.
	after("runtime/proc.go", "func runqput(pp *p, gp *g, next bool) {",
		"if gp = requestTurn(gp); gp == nil { return }"),
	{"runtime/proc.go", 1, "\tdropg()\n\n\tif fn := mp.waitunlockf;",
		"\tdropg()\n\tif gp.waitreason.endsTurn() { passTurn(gp) }\n\tif fn := mp.waitunlockf;"},
	after("runtime/proc.go", "func goexit0(gp *g) {", "passTurn(gp)"),
	after("runtime/proc.go", "func Gosched() {", "if isSeeded() { mcall(yieldTurn); return }"),
	{"runtime/mgc.go", 4, "\tGosched()\n", "\tmcall(gosched_m)\n"},
	after("runtime/coro.go", "setGNoWB(&mp.curg, gnext)", "; switchTurn(bubble, gnext)"),

	// A mutex lets virtual time advance, and measures starvation in it.
	after("runtime/runtime2.go", "var isIdleInSynctest = [len(waitReasonStrings)]bool{",
		"waitReasonSyncMutexLock: true, waitReasonSyncRWMutexLock: true, "+
			"waitReasonSyncRWMutexRLock: true,"),
	after("runtime/sema.go", "func internal_sync_nanotime() int64 {",
		"if isSeeded() { return getg().bubble.now }"),

	// Random values come from the seed.
	{"runtime/select.go", 1, "cheaprandn(uint32(norder + 1))",
		"uint32(seededRand(streamSelect, 1)) % uint32(norder+1)"},
	{"runtime/time.go", 1, "t.rand = cheaprand()", "t.rand = uint32(seededRand(streamTimers, 1))"},
	seededMath("math/rand/rand.go"),
	seededMath("math/rand/v2/rand.go"),
	after("crypto/internal/sysrand/rand.go", "func Read(b []byte) {",
		"if isSeeded() { for i := range b { b[i] = byte(seededCryptoRand()) }; return }"),
	importing("crypto/internal/sysrand/rand.go", "isSeeded", "bool"),
	importing("crypto/internal/sysrand/rand.go", "seededCryptoRand", "uint64"),

	// A map's layout depends only on its keys, even if it is older than the bubble. Its seed loses
	// its name, so that a use that is not listed here does not compile.
	{"internal/sync/hashtriemap.go", 1, "ht.seed = uintptr(runtime_rand())", "ht.seed = 0"},
	{"internal/runtime/maps/map.go", 1, "\tseed uintptr\n", "\t_ uintptr\n"},
	{"internal/runtime/maps/map.go", 4, "m.seed = uintptr(rand())", ""},
	unseededHash("map.go"),
	unseededHash("runtime.go"),
	unseededHash("runtime_fast32.go"),
	unseededHash("runtime_fast64.go"),
	unseededHash("runtime_faststr.go"),
	unseededHash("table.go"),
	unseededHash("table_debug.go"),
	// An iteration does not advance its stream, because lazy initialization often iterates.
	{"runtime/rand.go", 1, "func maps_rand() uint64 {\n\treturn rand()",
		"func maps_rand() uint64 {\n\treturn seededRand(streamMaps, 0)"},

	// A pool's contents depend on the collector and on earlier runs.
	after("sync/pool.go", "func (p *Pool) Put(x any) {", "if isSeeded() { return }"),
	after("sync/pool.go", "func (p *Pool) Get() any {",
		"if isSeeded() { if p.New == nil { return nil }; return p.New() }"),
	importing("sync/pool.go", "isSeeded", "bool"),
}
