// Package lines splits encoded text into UTF-8 lines. It keeps no state between calls, so a
// reader can resume at the end of any line.
package lines
