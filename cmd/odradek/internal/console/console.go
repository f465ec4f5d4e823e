package console

import (
	"io"
	"os"
	"time"

	"golang.org/x/term"
)

// Console is where a command reads and writes. Tests give it buffers.
type Console struct {
	// Args is the command line, without the program's name.
	Args []string
	In   io.Reader
	Out  io.Writer
	Err  io.Writer
	// InTerminal, OutTerminal and ErrTerminal say whether a person is looking: tables and
	// progress are for people, tab-separated lines for programs.
	InTerminal  bool
	OutTerminal bool
	ErrTerminal bool
	// Getenv reads the environment; now the wall clock.
	Getenv func(string) string
	Now    func() time.Time
}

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

// BufferBytes is large enough that writing is rare beside reading.
const BufferBytes = 256 << 10
