// Command museum verifies that the simulator detects bugs. It builds the repository with each
// planted bug in dev/museum/bugs and runs seeds until one fails.
//
//	go run ./dev/museum                    # try up to 200 seeds per bug
//	go run ./dev/museum --known            # try the seeds cached in dev/museum/bugs/seeds.txt first
//	go run ./dev/museum --known --write    # also update that cache
//	go run ./dev/museum --only 03,17       # select bugs by number or name prefix
//	go run ./dev/museum --only unfound     # search for the bugs in dev/museum/bugs/unfound
//	go run ./dev/museum --only 03 --diff   # print a bug as a patch for git apply
//	go run ./dev/museum --check            # validate the patches without running them
//	go run ./dev/museum --known --packages core/log,replica
//
// It prints the failing seed and the failure for each bug. The exit status is 1 if a bug survives,
// if a patch no longer applies or builds, or, with --known, if a seed also fails without the bug.
// Each bug is a patch. Patches that change only imports and function bodies share one build. A bug
// that random seeds rarely trigger names a Go test written to trigger it (a directed test) instead;
// see directed.go.
//
// --check verifies that every patch applies and type-checks, and that its directed test exists. A
// patch without a test must name the rules that detect it, and a scenario must suit the patch's
// nodes and workload. The check includes the bugs in unfound, which need no rules.
//
// --packages selects the bugs that patch a file in one of the directories, or whose directed test
// is in one, in addition to those of --only. Subdirectories do not count. If no bug is selected,
// museum builds nothing and succeeds.
//
// # Mutation testing
//
// With --made, museum tests mutations generated from the syntax tree by package mutate.
//
//	go run ./dev/museum --made 300 --out made.jsonl          # up to 1,500 seeds each
//	go run ./dev/museum --made 300 --out made.jsonl --tests  # also run Go tests on survivors
//	go run ./dev/museum --made 50 --only core/log --draw 7   # another sample, in one package
//
// The sources, --draw and --only determine the sample. Progress is saved in the results file, so
// repeating a command resumes it, and a larger --budget extends it. The report is a table followed
// by a patch for each survivor. A survivor is an undetected mutation. Either it does not change
// behaviour, or a workload or check is missing.
//
// One binary contains all mutations of a sample, selected at run time (instrument.go). Only seeds
// that cover the mutated code are run (coverage.go). Mutations that rarely affect a run are tested
// together (trial.go). Undetected mutations that affect every run take the longest; --differing 50
// abandons them early.
//
// museum must never modify the source tree, except for seeds.txt with --write.
//
// Start with planted.go, or with sample.go and evaluate.go. See also docs/internals/simulation.md.
package main
