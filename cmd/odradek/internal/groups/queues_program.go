package groups

import (
	"bytes"
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/sys/unix"

	"odradek/cmd/internal/cli"
)

const (
	// variableBytesMax limits the total size of the environment variables that describe a job. Without
	// it, a record's key and headers could exceed the kernel's limit and keep the command from
	// starting.
	variableBytesMax = 64 << 10
	// pipeTimeout limits the wait for background processes that keep a command's pipes open.
	pipeTimeout = time.Second
	// shebangBytes is how much of a script the kernel searches for the interpreter.
	shebangBytes = 256
)

// errCannotRun marks a failure that is caused by the worker's environment rather than by the job.
var errCannotRun = errors.New("cannot run the command")

// program is the command that processes jobs.
type program struct {
	line           []string
	queue          string
	timeout        time.Duration // 0 means no limit
	rejectStatus   int           // 0 means none
	raw            bool          // pass text without adding a newline
	stdout, stderr io.Writer
}

// check detects the usual reasons why a command cannot start, without running it.
func (p *program) check() error {
	path, err := exec.LookPath(p.line[0])
	if lookup, ok := errors.AsType[*exec.Error](err); ok {
		return &cli.Error{
			Message: fmt.Sprintf("cannot run %q: %v", p.line[0],
				cmp.Or(errors.Unwrap(lookup.Err), lookup.Err)),
			Hint: "the command must be an executable file; for shell syntax use -- sh -c 'COMMAND'"}
	}
	file, err := os.Open(path)
	if err != nil {
		return nil // a binary can be executable without being readable
	}
	defer file.Close()
	head, _ := io.ReadAll(io.LimitReader(file, shebangBytes)) // run reports an unreadable file
	line, _, _ := strings.Cut(string(head), "\n")
	line, isScript := strings.CutPrefix(line, "#!")
	if !isScript && !bytes.Contains(head, []byte{0}) {
		return &cli.Error{Message: fmt.Sprintf("cannot run %q: it names no interpreter", path),
			Hint: "start the script with a line such as #!/bin/sh"}
	}
	words := strings.FieldsFunc(line, func(r rune) bool { return r == ' ' || r == '\t' })
	if !isScript || len(words) == 0 {
		return nil
	}
	if len(words) == 2 && filepath.Base(words[0]) == "env" && words[1][0] != '-' {
		words = words[1:]
	}
	if _, err := exec.LookPath(words[0]); err != nil {
		return fmt.Errorf("cannot run %q: its interpreter %q was not found", path, words[0])
	}
	return nil
}

// run runs the command for a job. It kills the command and its children when ctx is done.
func (p *program) run(ctx context.Context, job workerJob) jobOutcome {
	if p.timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, p.timeout)
		defer cancel()
	}
	stdin, err := inputFile(p.input(job.Record.Value))
	if err != nil {
		return jobOutcome{Status: kgo.AckRelease, Err: fmt.Errorf("%w: %v", errCannotRun, err)}
	}
	defer stdin.Close()
	command := exec.CommandContext(ctx, p.line[0], p.line[1:]...)
	command.Stdin, command.Stdout, command.Stderr = stdin, p.stdout, p.stderr
	command.Env = environment(os.Environ(), p.queue, job)
	// In its own process group, the command does not receive the terminal's Ctrl-C.
	command.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	command.Cancel = func() error { return syscall.Kill(-command.Process.Pid, syscall.SIGKILL) }
	command.WaitDelay = pipeTimeout
	err = command.Run()
	switch state := command.ProcessState; {
	case state != nil && state.Success():
		return jobOutcome{Status: kgo.AckAccept}
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		err = fmt.Errorf("killed after %v", p.timeout)
	case ctx.Err() != nil:
		err = errors.New("killed on interrupt")
	case state == nil:
		err = fmt.Errorf("%w: %v", errCannotRun, err)
	case state.ExitCode() == p.rejectStatus:
		return jobOutcome{Status: kgo.AckReject, Err: fmt.Errorf("rejected with %w", err)}
	case isBrokenPipe(p.stdout):
		err = fmt.Errorf("%w: stdout is closed", errCannotRun)
	}
	return jobOutcome{Status: kgo.AckRelease, Err: err}
}

// input returns a job's stdin. Text ends with a newline, without which a `while read` loop skips
// the last line and succeeds. Protobuf is often valid UTF-8, but has other control characters.
func (p *program) input(value []byte) []byte {
	const textControls = "\t\n\v\f\r\x01\x1b\x1c\x1d\x1e\x1f" // with the usual field separators
	isBinary := !utf8.Valid(value) || bytes.ContainsFunc(value, func(r rune) bool {
		return r < ' ' && !strings.ContainsRune(textControls, r)
	})
	if p.raw || value == nil || isBinary || bytes.HasSuffix(value, []byte("\n")) {
		return value
	}
	return append(slices.Clip(value), '\n') // the value shares its array with other records
}

// inputFile returns a file that already holds all of value. If the value were streamed, a command
// that outlives a killed worker would act on truncated input.
func inputFile(value []byte) (*os.File, error) {
	file, err := anonymousFile()
	if err != nil {
		return nil, err
	}
	if _, err := file.WriteAt(value, 0); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return file, nil
}

// isBrokenPipe reports whether out is a pipe whose reader has exited, as head does.
func isBrokenPipe(out io.Writer) bool {
	file, ok := out.(*os.File)
	if !ok {
		return false
	}
	polled := []unix.PollFd{{Fd: int32(file.Fd()), Events: unix.POLLOUT}}
	_, err := unix.Poll(polled, 0)
	return err == nil && polled[0].Revents&(unix.POLLERR|unix.POLLHUP) != 0
}

// environment adds a job's metadata to the inherited variables.
func environment(inherited []string, queue string, job workerJob) []string {
	variables := slices.DeleteFunc(inherited, func(variable string) bool {
		name, _, _ := strings.Cut(variable, "=")
		return name == "ODRADEK_KEY" || name == "ODRADEK_KEY_BASE64" ||
			strings.HasPrefix(name, "ODRADEK_HEADER_")
	})
	remaining := variableBytesMax
	add := func(name string, value any) {
		if variable := fmt.Sprintf("ODRADEK_%s=%v", name, value); len(variable) <= remaining {
			variables, remaining = append(variables, variable), remaining-len(variable)
		}
	}
	record := job.Record
	add("QUEUE", queue)
	add("TOPIC", record.Topic)
	add("PARTITION", record.Partition)
	add("OFFSET", record.Offset)
	add("DELIVERY_COUNT", job.Delivery)
	add("TIMESTAMP", record.Timestamp.UnixMilli())
	if !isText(record.Key) {
		add("KEY_BASE64", base64.StdEncoding.EncodeToString(record.Key))
	} else if record.Key != nil {
		add("KEY", string(record.Key))
	}
	for _, header := range record.Headers {
		if isText(header.Value) {
			add("HEADER_"+strings.Map(variableRune, header.Key), string(header.Value))
		}
	}
	return variables
}

func isText(b []byte) bool { return utf8.Valid(b) && !bytes.Contains(b, []byte{0}) }

func variableRune(r rune) rune {
	if r < utf8.RuneSelf && (unicode.IsLetter(r) || unicode.IsDigit(r)) {
		return unicode.ToUpper(r)
	}
	return '_'
}
