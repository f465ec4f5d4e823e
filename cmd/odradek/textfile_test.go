package main

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf16"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clitest"
	"odradek/core/metadata/config"
)

// Every command that reads a text file accepts UTF-16 and CRLF.
func TestTextFilesOfCommands(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	save := func(text string) {
		units := utf16.Encode([]rune("\ufeff" + strings.ReplaceAll(text, "\n", "\r\n")))
		raw, _ := binary.Append(nil, binary.LittleEndian, units) // it accepts this type
		if err := os.WriteFile(path, raw, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	save("num.partitions=x\n")
	_, output, _ := runCommand(false, "", "serve", "--config", path)
	if want := path + " line 1: Invalid value x for configuration " + config.NumPartitions; !strings.
		Contains(output, want) {
		t.Errorf("settings: %s", output)
	}
	save("orders;0;11\norders;0;12\n")
	_, output, _ = runCommand(false, "", "groups", "reset-offsets", "g", "--from-file", path)
	clitest.ExpectText(t, output, "line 2: orders partition 0")
	save("nothing\n")
	_, output, status := runCommand(false, "", "sim", "run", "--seed", "1", "--decisions", path)
	if status == cli.ExitOK || !strings.Contains(output, `"nothing"`) {
		t.Errorf("decisions: %s", output)
	}
	if _, _, err := cli.ReadText(nil, path, 4); err == nil ||
		!strings.Contains(err.Error(), "size limit of 4 B") {
		t.Errorf("a file that is too long: %v", err)
	}
}
