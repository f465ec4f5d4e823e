//go:build !linux

package servers

import "time"

// birthTime returns zero, because other systems let a copy keep the birth time.
func birthTime(string) time.Time { return time.Time{} }
