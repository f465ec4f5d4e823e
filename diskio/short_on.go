//go:build shortreads

package diskio

// alwaysShortReads forces Options.ShortReads.
const alwaysShortReads = true
