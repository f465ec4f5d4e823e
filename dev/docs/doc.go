// Command docs generates the pages of docs/reference from the code, and checks that the links,
// paths, packages and symbols named in Markdown files exist.
//
//	go run ./dev/docs            regenerates the pages, counts words and checks references
//	go run ./dev/docs -stories   also regenerates the embedded simulation stories
//	go test ./dev/docs           fails if a page is stale or a reference is broken
//
// A symbol is written in backticks with its package: `log.Log`, `task.(*Task).Sleep`,
// `core/env.File.WriteThrough`. An unexported symbol is checked only if it is written as a
// call: `journal.replay()`. Pages named in comments and messages must also exist.
//
// The command never modifies pages outside docs/reference, except that -stories replaces the code
// block after a marker such as `<!-- story of seed 42 -->`; see stories.go.
//
// Read main.go first.
package main
