// Package recordjson defines the JSON form of a record, which the CLI prints and imports, and the
// web console exports.
package recordjson
