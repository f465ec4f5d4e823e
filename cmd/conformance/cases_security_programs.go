package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// loginProgram returns a client that is one process for all attempts (programs/logins*). It reads
// a line for each, with tabs between
//
//	ADDRESS PROTOCOL MECHANISM AUTHORITY_FILE CERTIFICATE_FILE SECRET TOPIC VALUE
//
// writes the value to the topic as the user admin, reads the topic's first record, and prints
// "read VALUE" or "failed ERROR".
func (s *suite) loginProgram(ctx context.Context, name string) (securedClient, error) {
	dir, err := os.MkdirTemp(s.dir, "logins-")
	if err != nil {
		return nil, err
	}
	if err := os.CopyFS(dir, programs); err != nil {
		return nil, err
	}
	words, err := s.loginCommand(ctx, name, filepath.Join(dir, "programs"))
	if err != nil {
		return nil, err
	}
	return func(ctx context.Context, attempts []*loginAttempt) error {
		var in []byte
		for _, a := range attempts {
			in = fmt.Appendf(in, "%s\t%s", strings.Join([]string{a.address, a.protocol, a.mechanism,
				a.authority, a.certificate, a.secret, a.topic}, "\t"), securedLine)
		}
		out, err := command(ctx, in, words[0], words[1:]...)
		lines := slices.Collect(strings.Lines(string(out)))
		if err != nil || len(lines) != len(attempts) {
			return errors.Join(err, fmt.Errorf("%d lines for %d attempts, the last: %s", len(lines),
				len(attempts), excerpt(string(out))))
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

// loginCommand gets a client as the groups do; dir has a copy of programs.
func (s *suite) loginCommand(ctx context.Context, name, dir string) ([]string, error) {
	switch name {
	case "java":
		if s.java == nil || !onPath("javac") {
			return nil, fmt.Errorf("%w: it needs Kafka's class path, java and javac", errSkip)
		}
		return []string{"java", javaHeap, "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1",
			"-Dlog4j2.configurationFile=" + s.java.logging, "-cp", s.java.classPath,
			filepath.Join(dir, "Logins.java")}, nil
	case "confluent-kafka":
		if _, err := s.confluentMember(ctx, dir); err != nil {
			return nil, fmt.Errorf("%w: %w", errSkip, err)
		}
		return []string{python, filepath.Join(dir, "logins.py")}, nil
	case "kafkajs":
		member, err := s.kafkajsMember(ctx, dir)
		if err != nil {
			return nil, fmt.Errorf("%w: %w", errSkip, err)
		}
		words := member.command("", "", "") // up to "node", they say where kafkajs is
		return append(words[:slices.Index(words, "node")+1], filepath.Join(dir, "logins.js")), nil
	}
	return buildLogins(ctx, name, dir)
}

// buildLogins builds the program of a Go client, in the module that sarama's member has.
func buildLogins(ctx context.Context, name, dir string) ([]string, error) {
	for from, to := range map[string]string{"sarama.mod.txt": "go.mod", "sarama.sum.txt": "go.sum",
		"logins.go.txt": "main.go", "logins_" + name + ".go.txt": "client.go"} {
		if err := os.Rename(filepath.Join(dir, from), filepath.Join(dir, to)); err != nil {
			return nil, err
		}
	}
	if _, err := command(ctx, nil, "go", "build", "-C", dir, "-o", name, "."); err != nil {
		return nil, fmt.Errorf("%w: %s cannot be built: %w", errSkip, name, err)
	}
	return []string{filepath.Join(dir, name)}, nil
}
