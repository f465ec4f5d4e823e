// Package schemafile reads a schema from a user's file and determines its format.
package schemafile
