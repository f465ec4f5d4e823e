// Package shrink searches for a short part of a list that still causes a failure.
package shrink
