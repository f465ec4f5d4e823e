// Package schemas implements `odradek schemas`, which manages any schema registry through its REST
// API. schema_file.go reads a schema from a user's file and determines its format, also for
// `odradek produce`.
//
// Read schemas.go first.
package schemas
