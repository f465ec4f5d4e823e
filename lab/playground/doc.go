// Package playground answers the requests of the playground's web page. The same Service runs
// behind HTTP in `odradek learn` (package site) and in the browser (package wasm).
//
// A request is a JSON object with an "op", and a response has one field:
//
//	op        request fields   response field
//	catalog                    catalog: the help, examples, variants and course
//	run       text, line       run: the cluster after that line
//	play      text, line, ...  clip: the next part of that line's step; see request
//	timeline  text, line       report: the page of sim/page
//	history   text, line       report: Porcupine's page
//	verdict   text, line       verdict: why `sim play` would fail
//	check     text, task       feedback
//	any                        error, instead
//
// A response depends only on its request, which carries the whole scenario. Running clusters are
// merely a cache, so tabs are independent and a restart loses nothing.
//
// Start with service.go. See docs/lab/playground.md.
package playground
