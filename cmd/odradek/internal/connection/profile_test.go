package connection

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clitest"
)

// writeProfiles changes to a new directory with profiles, of which prod is current.
func writeProfiles(t *testing.T) string {
	dir := t.TempDir()
	t.Chdir(dir)
	const profiles = "odradek/profiles/"
	if err := os.MkdirAll(profiles, 0o700); err != nil {
		t.Fatal(err)
	}
	for path, text := range map[string]string{
		profiles + "current": "prod\r\n",
		profiles + "secret":  "pw\n",
		profiles + "prod.properties": "bootstrap.servers=p1,p2\nsecurity.protocol=SASL_PLAINTEXT\n" +
			"sasl.username=ann\nodradek.password.file=secret\n" +
			"odradek.connect.url=w:1\nodradek.connect.user=api",
		profiles + "stale.properties": "bootstrap.servers=s\nsecurity.protocol=SASL_PLAINTEXT\n" +
			"sasl.username=ann\nodradek.password.file=gone",
		"pw":                          "pw",
		profiles + "dev.properties":   "bootstrap.servers=dev",
		profiles + "empty.properties": "",
		"addressed":                   "bootstrap.servers=file",
		"bare":                        "",
	} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// parseLine splits a line into flags and variables, which are written without "ODRADEK_".
func parseLine(dir, line string) (c *cli.Console, flags []string) {
	environment := map[string]string{"XDG_CONFIG_HOME": dir}
	for word := range strings.FieldsSeq(line) {
		if name, value, _ := strings.Cut(word, "="); word[0] != '-' {
			environment["ODRADEK_"+name] = value
		} else {
			flags = append(flags, word)
		}
	}
	return &cli.Console{Getenv: func(name string) string { return environment[name] }}, flags
}

func TestProfilePrecedence(t *testing.T) {
	dir := writeProfiles(t)
	for line, want := range map[string]string{
		"":                                       "[p1:9092 p2:9092] sasl=true",
		"-b=other":                               "[other:9092] sasl=false",
		"BOOTSTRAP=other":                        "[other:9092] sasl=false",
		"WORKER_FILE=other":                      "[other:9092] sasl=false",
		"--command-config=addressed":             "[file:9092] sasl=false",
		"PROFILE=prod -b=other":                  "[other:9092] sasl=false",
		"PROFILE=missing -b=other":               "[other:9092] sasl=false",
		"PROFILE=dev USER=bob PASSWORD=pw":       "[dev:9092] sasl=false",
		"PROFILE=none":                           "[127.0.0.1:9092] sasl=false",
		"PROFILE=dev --profile=none":             "[127.0.0.1:9092] sasl=false",
		"BOOTSTRAP=other --profile=prod":         "[p1:9092 p2:9092] sasl=true",
		"COMMAND_CONFIG=addressed --profile=dev": "[dev:9092] sasl=false",
		"--profile=prod -b=p2":                   "[p2:9092] sasl=true",
		"--profile=prod -b=p2,other":             "is for p1,p2, not other:9092",
		"--profile=prod WORKER_FILE=other":       "is for p1,p2, not other:9092",
		"--profile=prod --command-config=bare":   "pass only one",
		"PROFILE=prod BOOTSTRAP=other":           "are both set",
		"--profile=stale":                        "gone: no such file",
		"--profile=stale --password-file=pw":     "[s:9092] sasl=true",
		"--user=bob":                             "requires a password",
		"--command-config=bare":                  "no address is given",
		"COMMAND_CONFIG=bare":                    "no address is given",
		"--command-config=":                      "no address is given",
		"--bootstrap=":                           "no address is given",
		"--profile=":                             "invalid profile name",
		"PROFILE=../profiles/dev":                "invalid profile name",
		"PROFILE=missing":                        "does not exist",
		"--profile=empty":                        "bootstrap.servers is missing",
		"-b=PLAINTEXT://a:1":                     "[a:1]",
		"-b=SSL://a:1":                           "invalid address",
		"-b=1,2":                                 "invalid address",
	} {
		c, flags := parseLine(dir, line)
		command := &cobra.Command{}
		k := Register(c, command)
		if address := c.Getenv("ODRADEK_WORKER_FILE"); address != "" {
			k.Properties = map[string]string{"bootstrap.servers": address}
		}
		if err := command.ParseFlags(flags); err != nil {
			t.Fatal(err)
		}
		seeds, err := k.Load(t.Context())
		clitest.ExpectText(t, fmt.Sprintf("%s: %v sasl=%v %v",
			line, seeds, err == nil && k.Security.SASL != nil, err), want)
	}
}

func TestProfileOfAWorker(t *testing.T) {
	dir := writeProfiles(t)
	for line, want := range map[string]string{
		"":                               `w:1 (profile prod) "api" <nil>`,
		"--url=":                         `127.0.0.1:8083 "" <nil>`,
		"--url=x:1":                      `x:1 "" <nil>`,
		"CONNECT_URL=x:1":                `x:1 "" <nil>`,
		"BOOTSTRAP=other":                `127.0.0.1:8083 "" <nil>`,
		"CONNECT_URL=x:1 --profile=prod": `w:1 (profile prod) "api" <nil>`,
		"--profile=prod --url=x:1":       "omit --profile or --url",
		"--profile=dev":                  "has no Connect worker",
	} {
		c, words := parseLine(dir, line)
		f, flags := &WorkerFlags{}, new(cobra.Command).Flags()
		f.Profile.Add(flags)
		flags.StringVar(&f.URL, "url", "", "")
		if err := flags.Parse(words); err != nil {
			t.Fatal(err)
		}
		err := f.Resolve(c, flags.Changed("url"))
		clitest.ExpectText(t, fmt.Sprintf("%s: %s %q %v", line, f.Target(), f.User, err), want)
	}
}

func TestUnusableHomeHasNoProfile(t *testing.T) {
	for _, home := range []string{"", "relative", os.DevNull, t.TempDir()} {
		store := openProfileStore(func(string) string { return home })
		if name, err := store.Current(); name != noProfile {
			t.Errorf("%q: got %q, %v", home, name, err)
		}
	}
}

func FuzzParseSeeds(f *testing.F) {
	f.Add("a, [::1],PLAINTEXT://b:1,")
	f.Fuzz(func(t *testing.T, text string) {
		if seeds, err := parseSeeds(text, false); err == nil {
			again, err := parseSeeds(strings.Join(seeds, ","), false)
			if !slices.Equal(again, seeds) {
				t.Errorf("%q became %q, %v", seeds, again, err)
			}
		}
	})
}
