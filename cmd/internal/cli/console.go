package cli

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
	// KafkaTool reports whether the program was started under the name of one of Kafka's tools.
	KafkaTool bool
	In        io.Reader
	Out       io.Writer
	Err       io.Writer
	// InTerminal, OutTerminal and ErrTerminal report whether each stream is a terminal. Terminals get
	// aligned tables and progress lines; pipes get tab-separated values.
	InTerminal  bool
	OutTerminal bool
	ErrTerminal bool
	// Terminal, if set, is where to ask the user, because stdin or stderr is redirected.
	Terminal io.ReadWriter
	// InPipeline reports whether stdin or stdout is connected to another program, which may write to
	// the same terminal at any time.
	InPipeline bool
	// LineBytesMax, unless 0, is the length at which stdin silently truncates a line.
	LineBytesMax int
	// CompleteHints, if set, rewrites the commands that a message suggests.
	CompleteHints func(message string) string
	// Getenv reads an environment variable. Now returns the wall-clock time.
	Getenv func(string) string
	Now    func() time.Time
}

// NewConsole returns the console of the process.
func NewConsole() *Console {
	c := &Console{
		In:           os.Stdin,
		Out:          os.Stdout,
		Err:          os.Stderr,
		InTerminal:   term.IsTerminal(int(os.Stdin.Fd())),
		OutTerminal:  term.IsTerminal(int(os.Stdout.Fd())),
		ErrTerminal:  term.IsTerminal(int(os.Stderr.Fd())),
		InPipeline:   isPipe(os.Stdin) || isPipe(os.Stdout),
		LineBytesMax: lineBytesMax(os.Stdin),
		Getenv:       os.Getenv,
		Now:          time.Now,
	}
	// A program that captures every stream, such as a test, does not expect a prompt, although it may
	// have a controlling terminal.
	attended := c.InTerminal || c.OutTerminal || c.ErrTerminal
	if attended && (!c.InTerminal || !c.ErrTerminal) {
		if terminal, err := os.OpenFile("/dev/tty", os.O_RDWR, 0); err == nil {
			c.Terminal = terminal
		}
	}
	return c
}

// isPipe reports whether file is a pipe or a socket, which ksh and Node.js use instead.
func isPipe(file *os.File) bool {
	info, err := file.Stat()
	return err == nil && info.Mode()&(os.ModeNamedPipe|os.ModeSocket) != 0
}

// BufferBytes is the stdout buffer size for commands that print many records.
const BufferBytes = 256 << 10
