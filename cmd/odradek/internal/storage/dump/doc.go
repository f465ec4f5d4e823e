// Package dump implements `odradek dump-log`: print and verify the files of a log directory
// without a broker.
package dump
