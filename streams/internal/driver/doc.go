// Package driver runs all tasks of a topology synchronously, over topics in memory. It is the
// untyped part of streamstest.Driver, and uses the same tasks and stores as production.
package driver
