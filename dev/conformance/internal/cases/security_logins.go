package cases

import (
	"context"
	"embed"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"odradek/dev/conformance/internal/suite"
	"odradek/dev/conformance/internal/tools"
)

//go:embed logins
var loginSources embed.FS

// loginClient returns a client that runs all attempts in one process (see logins/). The
// process reads one line per attempt, with these tab-separated fields:
//
//	ADDRESS PROTOCOL MECHANISM AUTHORITY_FILE CERTIFICATE_FILE SECRET TOPIC VALUE
//
// It writes the value to the topic as the user admin, reads the topic's first record, and prints
// "read VALUE" or "failed ERROR".
func loginClient(ctx context.Context, s *suite.Suite, name string) (securedClient, error) {
	dir, err := os.MkdirTemp(s.Dir, "logins-")
	if err != nil {
		return nil, err
	}
	if err := os.CopyFS(dir, loginSources); err != nil {
		return nil, err
	}
	words, err := loginCommand(ctx, s, name, filepath.Join(dir, "logins"))
	if err != nil {
		return nil, err
	}
	return func(ctx context.Context, attempts []*loginAttempt) error {
		var in []byte
		for _, a := range attempts {
			in = fmt.Appendf(in, "%s\t%s", strings.Join([]string{a.address, a.protocol, a.mechanism,
				a.authority, a.certificate, a.secret, a.topic}, "\t"), securedLine)
		}
		out, err := tools.Output(ctx, in, words[0], words[1:]...)
		lines := slices.Collect(strings.Lines(string(out)))
		if err != nil || len(lines) != len(attempts) {
			return errors.Join(err, fmt.Errorf("%d lines for %d attempts, the last: %s", len(lines),
				len(attempts), tools.Excerpt(string(out))))
		}
		for i, line := range lines {
			if value, ok := strings.CutPrefix(line, "read "); ok {
				attempts[i].read = []byte(value)
			} else {
				attempts[i].err = errors.New(strings.TrimSpace(line))
			}
		}
		return nil
	}, nil
}

// loginCommand installs a client and returns the command for its program. dir holds a copy of the
// embedded programs.
func loginCommand(ctx context.Context, s *suite.Suite, name, dir string) ([]string, error) {
	switch name {
	case "java":
		if !tools.Exists("javac") {
			return nil, errNoJavac
		}
		return append([]string{"java"}, s.Java.SourceArguments(filepath.Join(dir, "Logins.java"))...), nil
	case "confluent-kafka":
		if err := tools.InstallConfluentKafka(ctx); err != nil {
			return nil, fmt.Errorf("%w: %w", suite.ErrSkip, err)
		}
		return []string{tools.Python, filepath.Join(dir, "logins.py")}, nil
	case "kafkajs":
		node, err := tools.InstallKafkaJS(ctx, filepath.Join(dir, "logins.js"))
		if err != nil {
			return nil, fmt.Errorf("%w: %w", suite.ErrSkip, err)
		}
		return node, nil
	}
	binary, err := tools.BuildGoProgram(ctx, dir, "logins.go.txt", "logins_"+name+".go.txt")
	if err != nil {
		return nil, fmt.Errorf("%w: %s cannot be built: %w", suite.ErrSkip, name, err)
	}
	return []string{binary}, nil
}
