package console

import (
	"io"
	"os"
	"time"

	"golang.org/x/term"
)

// Console holds the standard streams and the environment of a command. Tests substitute buffers.
type Console struct {
	// Args is the command line, without the program's name.
	Args []string
	In   io.Reader
	Out  io.Writer
	Err  io.Writer
	// InTerminal, OutTerminal and ErrTerminal report whether each stream is a terminal. Terminals get
	// aligned tables and progress lines; pipes get tab-separated values.
	InTerminal  bool
	OutTerminal bool
	ErrTerminal bool
	// Getenv reads an environment variable. Now returns the wall-clock time.
	Getenv func(string) string
	Now    func() time.Time
}

// New returns the console of the process.
func New() *Console {
	return &Console{
		In:          os.Stdin,
		Out:         os.Stdout,
		Err:         os.Stderr,
		InTerminal:  term.IsTerminal(int(os.Stdin.Fd())),
		OutTerminal: term.IsTerminal(int(os.Stdout.Fd())),
		ErrTerminal: term.IsTerminal(int(os.Stderr.Fd())),
		Getenv:      os.Getenv,
		Now:         time.Now,
	}
}

// BufferBytes is the stdout buffer size for commands that print many records.
const BufferBytes = 256 << 10
