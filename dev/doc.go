// Package dev has no code. Its folders are the tools that develop Odradek, and are not shipped.
//
//	make         the targets that the Makefile includes, by subject
//	ci           runs the targets of `make gate`, `make ci` and `make release-check`
//	tidy         the linter: determinism, the import order and sizes
//	docs         generates the reference, and checks the manual's links and symbols
//	dist         builds the release artifacts
//	testkit/     helpers that any test may import
//	museum       plants bugs, to check that the simulator detects them
//	soak         runs the component simulators with fresh seeds
//	simhash      prints the hashes of runs, to compare platforms
//	conformance  tests with real clients in several languages
//	oracle       records and compares the responses of Apache Kafka
//	platform     tests all features together, on real processes
//	browser      tests the web pages in a browser
//	bench/       comparisons with Kafka and Kafka Streams
//
// package.json and tools.mod pin the linters. See CONTRIBUTING.md.
package dev
