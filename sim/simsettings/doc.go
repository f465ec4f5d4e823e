// Package simsettings lists the broker settings that a simulated cluster reserves for itself.
package simsettings
