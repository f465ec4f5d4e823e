// Package profiles implements `odradek profiles`, which manages named connection settings. It never
// prints a secret. Package connection selects and applies a profile.
package profiles
