// Command tidy is the project's linter. It enforces determinism in the broker logic, the package
// import order and size limits. It uses only the standard library.
//
//	go run ./dev/tidy             print findings as file:line: rule: problem -> fix
//	go run ./dev/tidy -rules      list the rules
//	go run ./dev/tidy -advice     also list long functions, which are not findings
//	go run ./dev/tidy -rewrite    regenerate exemptions.txt
//	go test ./dev/tidy -rewrite   regenerate the findings of the fixtures
//
// To exempt code from a rule, add this comment on the same line, on the line above, or in the
// declaration's doc comment:
//
//	//tidy:allow <rule> <reason>
//
// All exemptions are listed in exemptions.txt, so new ones appear in review. An unused
// exemption is itself a finding.
//
// tidy must never modify code, inspect files outside the repository, or pass code that does not
// compile. Every rule has a fixture in testdata/rules that violates it. The output depends only on
// the source tree and is sorted by file and line.
//
// Read rules.go first, then order.go. docs/internals/simulation.md explains the determinism rules.
package main
