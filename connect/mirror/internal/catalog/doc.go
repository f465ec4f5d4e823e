// Package catalog indexes the records of a schema registry's topic, so that a mirror can compare
// what an ID or a version means in two clusters. It parses no schema.
package catalog
