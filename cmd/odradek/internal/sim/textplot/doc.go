// Package textplot draws small charts with block characters, for a terminal.
package textplot
