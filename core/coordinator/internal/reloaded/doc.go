// Package reloaded compares the results of a live coordinator with those of one that was loaded
// from its log. A difference is a failed assertion that shows both results.
package reloaded
