// Package filter selects records by the fields of their JSON keys, values and headers.
//
//	filter    = all { "or" all }
//	all       = condition { "and" condition }
//	condition = "not" condition | "(" filter ")" | path "exists" | path operator literal
//	path      = ( "key" | "value" | "headers" ) { "." name | "[" ( string | index | "*" ) "]" }
//	operator  = "=" | "==" | "!=" | "<" | "<=" | ">" | ">=" | "contains"
//
// gjson reads the JSON. Its query syntax is not exposed, because it has no syntax errors. The
// package must never convert a number to floating point, which would make different IDs equal.
//
// Start with parse.go. See docs/guides/console.md.
package filter
