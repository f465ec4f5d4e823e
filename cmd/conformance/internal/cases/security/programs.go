package security

import (
	"context"
	"embed"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"odradek/cmd/conformance/internal/command"
	"odradek/cmd/conformance/internal/install"
	"odradek/cmd/conformance/internal/suite"
)

//go:embed programs
var sources embed.FS

// programClient returns a client that runs all attempts in one process (programs/logins*). The
// process reads one line per attempt, with these tab-separated fields:
//
//	ADDRESS PROTOCOL MECHANISM AUTHORITY_FILE CERTIFICATE_FILE SECRET TOPIC VALUE
//
// It writes the value to the topic as the user admin, reads the topic's first record, and prints
// "read VALUE" or "failed ERROR".
func programClient(ctx context.Context, s *suite.Suite, name string) (securedClient, error) {
	dir, err := os.MkdirTemp(s.Dir, "logins-")
	if err != nil {
		return nil, err
	}
	if err := os.CopyFS(dir, sources); err != nil {
		return nil, err
	}
	words, err := programCommand(ctx, s, name, filepath.Join(dir, "programs"))
	if err != nil {
		return nil, err
	}
	return func(ctx context.Context, attempts []*attempt) error {
		var in []byte
		for _, a := range attempts {
			in = fmt.Appendf(in, "%s\t%s", strings.Join([]string{a.address, a.protocol, a.mechanism,
				a.authority, a.certificate, a.secret, a.topic}, "\t"), securedLine)
		}
		out, err := command.Output(ctx, in, words[0], words[1:]...)
		lines := slices.Collect(strings.Lines(string(out)))
		if err != nil || len(lines) != len(attempts) {
			return errors.Join(err, fmt.Errorf("%d lines for %d attempts, the last: %s", len(lines),
				len(attempts), command.Excerpt(string(out))))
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

// programCommand installs a client and returns the command for its program. dir holds a copy of the
// embedded programs.
func programCommand(ctx context.Context, s *suite.Suite, name, dir string) ([]string, error) {
	switch name {
	case "java":
		if !command.Exists("javac") {
			return nil, fmt.Errorf("%w: javac is not installed", suite.ErrSkip)
		}
		return append([]string{"java"}, s.Java.SourceArguments(filepath.Join(dir, "Logins.java"))...), nil
	case "confluent-kafka":
		if err := install.ConfluentKafka(ctx); err != nil {
			return nil, fmt.Errorf("%w: %w", suite.ErrSkip, err)
		}
		return []string{install.Python, filepath.Join(dir, "logins.py")}, nil
	case "kafkajs":
		node, err := install.KafkaJS(ctx, filepath.Join(dir, "logins.js"))
		if err != nil {
			return nil, fmt.Errorf("%w: %w", suite.ErrSkip, err)
		}
		return node, nil
	}
	binary, err := install.GoProgram(ctx, dir, "logins.go.txt", "logins_"+name+".go.txt")
	if err != nil {
		return nil, fmt.Errorf("%w: %s cannot be built: %w", suite.ErrSkip, name, err)
	}
	return []string{binary}, nil
}
