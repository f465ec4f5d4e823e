package main

import (
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"odradek/cmd/internal/cli"
)

func TestEveryFlagAcceptsUnits(t *testing.T) {
	sizeName := regexp.MustCompile(`(bytes|size)$`)
	for _, command := range allCommands(newRoot(cli.NewConsole())) {
		command.LocalFlags().VisitAll(func(f *pflag.Flag) {
			var valid string
			switch kind := f.Value.Type(); {
			case kind == "duration":
				valid = "+7d"
			case strings.HasSuffix(f.Name, ".ms"):
				valid = "7d"
			case kind == "size" && f.Name == "limit":
				valid = "50MiB/s"
			case kind == "size", strings.HasSuffix(f.Name, ".bytes"),
				strings.HasPrefix(kind, "int") && sizeName.MatchString(f.Name):
				valid = "50MB"
			default:
				return
			}
			if err := f.Value.Set(valid); err != nil {
				t.Errorf("%s --%s: %v", command.CommandPath(), f.Name, err)
			}
			if err := f.Value.Set("6M"); err == nil || !strings.Contains(err.Error(), "ambiguous") {
				t.Errorf("%s --%s 6M: %v", command.CommandPath(), f.Name, err)
			}
		})
	}
}
