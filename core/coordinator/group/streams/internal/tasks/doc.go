// Package tasks defines the task IDs of a streams group and immutable sets of them.
package tasks
