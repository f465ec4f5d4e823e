package cases

import (
	"context"
	"fmt"
	"strings"

	"odradek/dev/conformance/internal/clients"
	"odradek/dev/conformance/internal/suite"
	"odradek/dev/conformance/internal/tools"
)

// positionCases start consuming at an absolute offset, relative to the log end, and at a timestamp.
func positionCases() []suite.Case {
	return []suite.Case{
		{Name: "position/odradek", Run: func(ctx context.Context, s *suite.Suite) error {
			topic, err := s.NumberedTopic(ctx)
			if err != nil {
				return err
			}
			for _, c := range []struct{ args, want string }{
				{"--offset 97", "97 98 99"},
				{"--offset -2", "98 99"},
				{"--offset 10 --max 3", "10 11 12"},
				{"--offset latest", ""},
				{"--offset @-1h --max 2", "0 1"},
				{"--offset @2100-01-01", ""},
			} {
				out, err := s.Odradek(ctx, nil, strings.Fields("consume "+topic+" "+c.args)...)
				if got := strings.Join(strings.Fields(string(out)), " "); err != nil || got != c.want {
					return fmt.Errorf("consume %s: got %q, %v, want %q", c.args, tools.Excerpt(got), err, c.want)
				}
			}
			return nil
		}},
		{Name: "position/kcat", Run: func(ctx context.Context, s *suite.Suite) error {
			topic, err := s.NumberedTopic(ctx)
			if err != nil {
				return err
			}
			if s.Kcat == nil {
				return errNoKcat
			}
			return kcatPositions(ctx, s.Kcat, topic)
		}},
		{Name: "lines/odradek/every-byte", Run: func(ctx context.Context, s *suite.Suite) error {
			topic, err := s.CreateTopic(ctx, 1)
			if err != nil {
				return err
			}
			in := []byte("\n\nfirst\n\r\n\x00\xff\n last without newline")
			if _, err := s.Odradek(ctx, in, "produce", topic, "--raw"); err != nil {
				return err
			}
			got, err := s.Odradek(ctx, nil, "consume", topic, "--chomp")
			if err != nil {
				return err
			}
			return suite.Equal(got, in)
		}},
	}
}

func kcatPositions(ctx context.Context, kcat *clients.Kcat, topic string) error {
	for _, c := range []struct{ at, want string }{
		{"97", "97 98 99"}, {"-2", "98 99"}, {"end", ""}, {"s@0", "0"},
	} {
		args := []string{"-C", "-t", topic, "-p", "0", "-o", c.at, "-e", "-q"}
		if c.at == "s@0" {
			args = append(args, "-c", "1")
		}
		out, err := kcat.Run(ctx, nil, args...)
		if got := strings.Join(strings.Fields(string(out)), " "); err != nil || got != c.want {
			return fmt.Errorf("kcat -o %s: got %q, %v, want %q", c.at, tools.Excerpt(got), err, c.want)
		}
	}
	return nil
}
