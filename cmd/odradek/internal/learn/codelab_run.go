package learn

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"time"
)

// The limits of the output that is kept, and of the part that is shown.
const (
	outputBytesMax  = 1 << 20
	excerptLinesMax = 16
	lineRunesMax    = 300
)

// test runs the tests that match a pattern, and describes their failure.
func (g grading) test(ctx context.Context, pattern string, timeout time.Duration) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var output tail
	command := exec.CommandContext(ctx, g.binary, "-test.run="+pattern, "-test.failfast",
		"-rapid.nofailfile", "-rapid.shrinktime=1s")
	command.Dir = filepath.Join(g.tool.Root, g.dir)
	command.Env = append(command.Environ(), "LONG_TESTS=", "GOTRACEBACK=single")
	command.Stdout = &output
	command.Stderr = &output
	command.WaitDelay = time.Second
	err := command.Run()

	text := string(output.bytes)
	var exit *exec.ExitError
	switch {
	case ctx.Err() != nil:
		return fmt.Sprintf("stopped after %v; look for an endless loop", timeout), nil
	case errors.As(err, &exit):
		return g.describeFailure(text, exit), nil
	case err != nil:
		return "", fmt.Errorf("run the tests of %s: %w", g.dir, err)
	case strings.Contains(text, "no tests to run"):
		return "", errMismatch(g.lab.FirstTest)
	case !strings.HasSuffix(text, "PASS\n"):
		return "the program exited before the tests had finished", nil
	}
	return "", nil
}

// describeFailure reduces a crash to its message and the student's line. Otherwise it returns the
// first failures, followed by what the student's code has printed.
func (g grading) describeFailure(output string, exit error) string {
	crash := regexp.MustCompile(`(?m)^(panic|fatal error): .*`).FindString(output)
	if crash != "" {
		crash, _, _ = strings.Cut(crash, " [recovered")
		if frame := regexp.MustCompile(answerName + `:\d+`).FindString(output); frame != "" {
			crash += "\nat " + frame
		}
		return g.excerpt(crash)
	}
	printed, failures, found := strings.Cut(output, "--- FAIL: ")
	if !found {
		return g.excerpt(exit.Error() + "\n" + output)
	}
	failures = regexp.MustCompile(`(?m)^ +\w+_test\.go:\d+: `).ReplaceAllString(failures, "")
	failures = regexp.MustCompile(` \([\d.]+s\)\n`).ReplaceAllString(failures, " reports:\n")
	description := g.excerpt(failures)
	if printed != "" {
		description += "\nyour code printed:\n" + g.excerpt(printed)
	}
	return description
}

// excerpt returns the first lines of a tool's output, with the real name of the student's file.
func (g grading) excerpt(output string) string {
	output = regexp.MustCompile(`\S*`+answerName).ReplaceAllLiteralString(output, g.answer.Path)
	var lines []string
	for line := range strings.SplitSeq(strings.TrimSpace(output), "\n") {
		if strings.HasPrefix(line, "# ") || strings.HasPrefix(line, "FAIL") {
			continue
		}
		if len(lines) == excerptLinesMax {
			lines = append(lines, "...")
			break
		}
		lines = append(lines, fmt.Sprintf("%.*s", lineRunesMax, line))
	}
	return strings.Join(lines, "\n")
}

// tail keeps the last outputBytesMax bytes that are written to it.
type tail struct{ bytes []byte }

func (t *tail) Write(p []byte) (int, error) {
	t.bytes = append(t.bytes, p...)
	t.bytes = t.bytes[max(0, len(t.bytes)-outputBytesMax):]
	return len(p), nil
}
