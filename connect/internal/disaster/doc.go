// Package disaster tests real workers, sources and mirrors through restores from a bucket. It has
// only tests.
package disaster
