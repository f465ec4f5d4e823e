package main

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/spellings"
)

func TestAcceptedSpellings(t *testing.T) {
	for given, want := range map[string]string{
		"topic ls --brokers a":                    "topics list --bootstrap=a",
		"--bootstrap-server a group rm g":         "groups delete g --bootstrap=a",
		"--tls --brokers=a topic --json ls":       "topics list --bootstrap=a --json=true --tls=true",
		"--tls-enabled cluster info":              "cluster describe --tls=true",
		"--command-config topic topic rm ls":      "topics delete ls --command-config=topic",
		"topic create t --replication-factor 3":   "topics create t --replicas=3",
		"-b a topic consume help":                 "consume help --bootstrap=a",
		"topic produce t --key-separator -k":      "produce t --key-separator=-k",
		"produce t -k : --broker-list a":          "produce t --bootstrap=a --key-separator=:",
		"security acl ls":                         "acls list",
		"cluster txn ls":                          "transactions list",
		"help topic produce":                      "produce --help=true",
		"topic help create":                       "topics create --help=true",
		"help topic rm -- t":                      "topics delete t --help=true",
		"topic produce t -Hk=a:b":                 "produce t --header=[k=a:b]",
		"topic consume t -n10 -o -3":              "consume t --max=10 --offset=-3",
		"console-consumer --topic t":              "consume --topic=[t]",
		"logdirs help":                            "log-dirs help",
		"connect worker --replication-factor 2":   "connect worker --replication-factor=2",
		"queue work q -- rpk topic --brokers a":   "queues work q rpk topic --brokers a",
		"quota ls --user --brokers --brokers a:1": "quotas list --bootstrap=a:1 --user=--brokers",
	} {
		root := newRoot(cli.NewConsole())
		_, line, err := spellings.Resolve(root, strings.Fields(given))
		if err != nil {
			t.Fatalf("%s: %v", given, err)
		}
		command, rest, _ := root.Find(line) // the path is compared below
		command.InitDefaultHelpFlag()
		err = command.ParseFlags(rest)
		words := append([]string{command.CommandPath()}, command.Flags().Args()...)
		command.Flags().Visit(func(f *pflag.Flag) {
			words = append(words, "--"+f.Name+"="+f.Value.String())
		})
		if got := strings.Join(words, " "); got != "odradek "+want || err != nil {
			t.Errorf("%s: got %q, %v; want %q", given, got, err, want)
		}
	}
}

// Resolve never changes what follows "--", which may be another program's command line.
func FuzzResolve(f *testing.F) {
	for _, seed := range []string{"", "topic produce -k", "- --- -b a group --list", "-é  ls"} {
		f.Add(seed)
	}
	root := newRoot(cli.NewConsole())
	f.Fuzz(func(t *testing.T, text string) {
		const tail = "x -- topic ls --brokers"
		_, line, err := spellings.Resolve(root, strings.Split(text+" "+tail, " "))
		if err == nil && !strings.Contains(strings.Join(line, " "), tail) {
			t.Errorf("got %q", line)
		}
	})
}

func TestVersionCommand(t *testing.T) {
	want, _, _ := runCommand(false, "", "--version")
	text, _, _ := runCommand(false, "", "version")
	encoded, _, _ := runCommand(false, "", "version", "--json")
	var decoded struct{ Version string }
	err := json.Unmarshal([]byte(encoded), &decoded)
	if err != nil || text != want || "odradek version "+decoded.Version+"\n" != want {
		t.Errorf("got %q and %q, %v; want %q", text, encoded, err, want)
	}
}

func TestSuggestionsKeepTheConnection(t *testing.T) {
	for _, test := range []struct{ given, suggested, want string }{
		{"--profile p topic rm t -y", "topics list", "topics list --profile p"},
		{"consume t -ba --tls --user 'x y'", "offsets t", "offsets t --bootstrap a --tls --user 'x y'"},
		{"group seek g --brokers=a --tls=false", "offsets t", "offsets t --bootstrap a --tls=false"},
		{"acl user create u --mechanism M", "users add USER", "users add USER"},
		{"brokers -b a", "cluster describe", "cluster describe --bootstrap a"},
		{"consume t -b a", "queues work q -- CMD", "queues work q --bootstrap a -- CMD"},
		{"queues work q -- program -b a", "topics list", "topics list"},
		{"topics --list -b a", "topics list --bootstrap a", "topics list --bootstrap a"},
		{"quotas remove --user u -b a", "topics list", "topics list --bootstrap a"},
		{"topics list --user u", "quotas set", "quotas set"},
		{"topics list --profile p", "serve", "serve"},
		{"topics list -b a", "profiles create NAME", "profiles create NAME"},
		{"topics list -b a", "topics list --help", "topics list --help"},
		{"connect status c --url u --user v", "connect list", "connect list --url u --user v"},
		{"connect list --profile p --user v", "connect worker", "connect worker --profile p"},
		{"connect run f --profile p --user v", "connect plugins", "connect plugins"},
	} {
		args := splitWords(test.given)
		command, _, _ := spellings.Resolve(newRoot(cli.NewConsole()), args) // errors have hints too
		got := spellings.KeepConnection(command, args)("run `odradek " + test.suggested + "`.")
		if got != "run `odradek "+test.want+"`." {
			t.Errorf("%s: got %q, want %q", test.given, got, test.want)
		}
	}
}
