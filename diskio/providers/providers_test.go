package providers

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"odradek/core/metadata/config"
)

func TestResolve(t *testing.T) {
	root := t.TempDir()
	t.Chdir(root)
	t.Setenv("APP_A", "${env:APP_B}")
	t.Setenv("OTHER_APP_A", "hush")
	write := func(path, text string) error { return os.WriteFile(path, []byte(text), 0o600) }
	if err := errors.Join(os.MkdirAll("in/..data", 0o700), os.Mkdir("inn", 0o700),
		write("in/..data/p", "\ufeffk=1\r\nk=süß\r\n"), write("inn/p", "k=hush"), write("in/v", "v\n"),
		write("in/bad", `k=\uhush`), write("in/latin", "k=hush\xfc"),
		os.Symlink("..data/p", "in/p"), os.Symlink("../inn/p", "in/out")); err != nil {
		t.Fatal(err)
	}
	resolver, err := New(map[string]string{"config.providers": "env, file,dir,vault",
		"config.providers.env.class":                   EnvClass,
		"config.providers.env.param.allowlist.pattern": "X|APP_.*",
		"config.providers.file.class":                  FileClass,
		"config.providers.file.param.allowed.paths":    root + "/in",
		"config.providers.dir.class":                   DirectoryClass,
		"config.providers.dir.param.allowed.paths":     root + "/in/"})
	if err != nil {
		t.Fatal(err)
	}
	for value, want := range map[string]string{
		"${env:APP_A}": "${env:APP_B}", "a${file:in/p:k}b${dir:in:v}": "asüßbv\n",
		"${other:x}${env}${env:": "${other:x}${env}${env:",
	} {
		if got, err := resolver.Resolve(value); got != want {
			t.Errorf("%s: got %q, %v", value, got, err)
		}
	}
	for value, want := range map[string]string{
		"env:OTHER_APP_A": allowlistPattern, "env:APP_B": "not set", "env:APP_A:-x": "default",
		"file:inn/p:k": allowedPaths, "file:in/../inn/p:k": allowedPaths, "file:in/out:k": allowedPaths,
		"file:gone:k": allowedPaths, "dir:in:out": allowedPaths, "dir:in:../inn/p": "slash",
		"file:in/p:x": "no such key", "file:in/gone:k": "no such file", "file:in:k": "regular",
		"file:in/bad:k": "malformed", "file:in/latin:k": "UTF-8", "vault:a:b": "vault.class",
	} {
		text := fmt.Sprint(resolver.Resolve("${" + value + "}"))
		if !strings.Contains(text, want) || strings.Contains(text, "hush") {
			t.Errorf("%s: got %s", value, text)
		}
	}
}

func load(lines string) (*config.Static, []string, error) {
	return config.Load(config.Sources{Providers: New,
		File: lines + "\nconfig.providers=env\nconfig.providers.env.class=" + EnvClass})
}

func TestLoadResolvesOnlyEffectiveValues(t *testing.T) {
	t.Setenv("N", "7")
	static, warnings, err := load("node.id=${env:OVERRIDDEN}\nnode.id=${env:N}\nbroker.rack=${no:N}")
	if err != nil || len(warnings) != 1 || !strings.Contains(warnings[0], "literally") {
		t.Fatal(warnings, err)
	}
	if id, _ := static.Get(config.NodeID); id != "7" {
		t.Error(id)
	}
	if _, _, err := load("config.providers.env.param.allow.list=A"); err == nil {
		t.Error("a mistyped allow list is ignored")
	}
}

func TestMessagesDoNotShowResolvedValues(t *testing.T) {
	const listeners = "listeners=PLAINTEXT://a:1,CONTROLLER://a:2\n"
	secrets := []string{"hush", "a,hush", "A://b:hush", "hush://b:1", "x\thush.", "1@hush,2"}
	for _, secret := range secrets {
		t.Setenv("SECRET", secret)
		for _, d := range config.Brokers() {
			_, warnings, err := load(listeners + d.Name + "=${env:SECRET}")
			if text := fmt.Sprint(warnings, err); strings.Contains(strings.ToLower(text), "hush") {
				t.Errorf("%s: %s", d.Name, text)
			}
		}
	}
}
