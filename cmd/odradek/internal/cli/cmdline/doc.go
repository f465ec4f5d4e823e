// Package cmdline holds the command-line conventions of odradek: the help layout, argument
// checks, spelling suggestions and parsers for flag values, such as configs given as NAME=VALUE.
package cmdline
