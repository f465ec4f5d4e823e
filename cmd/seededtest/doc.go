// Command seededtest runs `go test` with a seeded Go runtime, on which package odradek/sim/simtest
// replays a seed exactly and shrinks failures. It takes the arguments of `go test`:
//
//	go run odradek/cmd/seededtest -run TestBilling ./...
//
// It copies some source files of the user's toolchain to the user's cache directory, edits the
// copies, and passes them as an -overlay. The toolchain does not change. A Go version or a source
// text that it does not know is an error. It adds the build tag synctests, and -parallel=1. It
// rejects -race.
//
// The edits depend on the runtime's source, so each Go release needs a review, and the first build
// compiles every package again. That is why simtest also works without this command.
//
// In a synctest bubble that simtest has seeded:
//
//   - One goroutine runs at a time, until it blocks or yields. The others wait in order of arrival.
//     Preemption, system calls, garbage collection and GOMAXPROCS therefore have no effect.
//   - The seed determines select, simultaneous timers, map order, math/rand and crypto/rand.
//   - A sync.Pool keeps nothing.
//
// In every bubble, virtual time advances while a goroutine waits for a mutex. In the whole program,
// maps have a fixed hash function. Use this runtime only for tests. The order of a map with more
// than 8 pointer keys still varies, because it depends on their addresses.
//
// The command imports only the standard library, so that it builds quickly. Read runtime.go.txt
// first, then edits.go. See docs/guides/simtest.md.
//
// # Adding a Go release
//
// Copy the last entry of releases in edits.go, and name the new toolchain in it. If a common edit
// does not apply to it, move that edit to the entries, and adapt it in the new one.
//
// Edits that apply may be incomplete, so compare the source of the two toolchains: runtime (proc,
// synctest, select, chan, sema, time, coro, rand), internal/runtime/maps, sync, time, math/rand,
// hash/maphash and crypto/internal/sysrand. Look for new callers of the runtime's rand, cheaprand,
// bootstrapRand and Gosched, for new wait reasons, and for ways to run a goroutine without runqput.
// Add each new source of variation to testdata/probe. Then run these, and update the versions in
// the guide:
//
//	go test ./cmd/seededtest -seeded-runtime
//	GOTOOLCHAIN=go1.N.P go run ./cmd/seededtest -run 'Franz|Seeded' ./sim/simtest
package main
