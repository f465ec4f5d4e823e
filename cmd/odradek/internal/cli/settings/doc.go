// Package settings parses configs given as NAME=VALUE on the command line.
package settings
