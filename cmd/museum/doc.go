// Command museum proves that the simulator finds bugs: it plants each bug of
// docs/breaks in a build of this repository and runs seeds until one fails.
//
//	go run ./cmd/museum                    # look for each bug, up to 1,000 seeds
//	go run ./cmd/museum --known            # try the seeds in docs/breaks/seeds.txt first
//	go run ./cmd/museum --known --write    # and enter those there that are found anew
//	go run ./cmd/museum --only 03,17       # only the bugs whose names begin so
//
// It prints a line for each bug: the seed that found it, and what
// the run said. The exit status is 1 if a bug survives, if its patch does not
// apply or build any more, or, with --known, if the tree without bugs fails a seed.
// All patches that change only imports and the bodies of functions share one build.
// A bug that seeds find too rarely names a directed test instead; see directed.go.
//
// With --made it judges bugs that nobody chose, made by the syntax tree; see mutate.
//
//	go run ./cmd/museum --made 300 --out made.jsonl          # up to 1,500 seeds each
//	go run ./cmd/museum --made 300 --out made.jsonl --tests  # and what other tests find
//	go run ./cmd/museum --made 50 --only core/log --draw 7   # another sample, of one package
//
// The same sources, --draw and --only give the same bugs. What is known about them stands
// in the file of results, so the same command goes on where it was stopped, and with a
// greater --budget where that one ended. In the end comes a table, and each survivor as a
// patch that git apply takes: it is the same program for whoever uses it, or it shows what
// no workload does or no check asks.
//
// One program holds all bugs of a sample and is told which to have (instrument.go). Only
// seeds that reach the changed code are run, as the others would run as ever (reach.go).
// Bugs that seldom change a run are tried together (trial.go). What takes long are those that
// change every run and are not found; --differing 50 gives them up early.
//
// What it must never do: touch the tree it is run in, but for seeds.txt with --write.
//
// Read planted.go, or made.go and judge.go. The page is docs/simulation.md.
package main
