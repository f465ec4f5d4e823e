//go:build !linux

package registry

// birthTime returns "", because other systems let a copy keep the birth time.
func birthTime(string) string { return "" }
