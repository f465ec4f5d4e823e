package cli

import (
	"os"

	"golang.org/x/sys/unix"
)

// lineBytesMax returns the length at which a terminal truncates lines, or 0. See termios(3).
func lineBytesMax(file *os.File) int {
	settings, err := unix.IoctlGetTermios(int(file.Fd()), unix.TCGETS)
	if err != nil || settings.Lflag&unix.ICANON == 0 {
		return 0
	}
	return 4095
}
