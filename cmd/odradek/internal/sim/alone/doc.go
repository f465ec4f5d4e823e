// Command alone is `odradek sim` without play, sweep and serve, and without the other commands.
// `make seed` runs it, because after an edit in the broker it compiles in half the time.
package main
