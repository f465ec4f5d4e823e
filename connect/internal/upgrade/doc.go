// Package upgrade tests that every connector continues from the configurations and offsets that the
// released binary stored. It has only tests, which `make upgrade` runs.
package upgrade
