package bubble

import (
	"runtime"
	"testing/synctest"
)

// SeededCommand replaces `go test` to build with the seeded runtime.
const SeededCommand = "go run odradek/cmd/seededtest"

// seeder has the method that cmd/seededtest adds to runtime.Frames. Unlike a function, a method can
// be detected at run time, so there is no build tag that could disagree with the runtime.
type seeder interface{ SeedBubble(seed uint64) }

var seededRuntime, _ = any(new(runtime.Frames)).(seeder)

// Seeded reports whether the program has the seeded runtime.
func Seeded() bool { return seededRuntime != nil }

// setSeed makes the rest of the current bubble repeatable, if the runtime can.
func setSeed(seed uint64) {
	if Seeded() {
		synctest.Wait()
		seededRuntime.SeedBubble(seed)
	}
}
