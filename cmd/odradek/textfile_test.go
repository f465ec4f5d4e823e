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

// inUTF16 encodes text as UTF-16 without a byte order mark.
func inUTF16(text string, order binary.AppendByteOrder) string {
	var out []byte
	for _, unit := range utf16.Encode([]rune(text)) {
		out = order.AppendUint16(out, unit)
	}
	return string(out)
}

func TestDecodeText(t *testing.T) {
	const text = "a=\u00e4\n\nb=\U0001F600\n"
	little, big := inUTF16(text, binary.LittleEndian), inUTF16(text, binary.BigEndian)
	for name, raw := range map[string]string{
		"UTF-8": text, "marked": config.MarkUTF8 + text,
		"Windows": strings.ReplaceAll(text, "\n", "\r\n"),
		"old Mac": strings.ReplaceAll(text, "\n", "\r"), "little": config.MarkLittleEndian + little,
		"big": config.MarkBigEndian + big, "little, no mark": little, "big, no mark": big,
	} {
		if got, err := config.DecodeText([]byte(raw)); got != text || err != nil {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
	for raw, want := range map[string]string{
		"":                                   "",
		config.MarkUTF8:                      "",
		"log.dirs=/caf\xe9":                  "log.dirs=/caf\xe9",
		"a=1\nb=\x00":                        "line 2 contains a NUL byte",
		"\xff\xfe\x00\x00a\x00\x00\x00":      "line 1 contains a NUL byte", // UTF-32
		config.MarkLittleEndian + little[:5]: "line 1 contains an invalid character encoding",
		config.MarkBigEndian + "\x00\n\xd8\x3d\x00a": "line 2 contains an invalid character encoding",
	} {
		got, err := config.DecodeText([]byte(raw))
		if err != nil {
			got = err.Error()
		}
		if !strings.HasPrefix(got, want) || want == "" && got != "" {
			t.Errorf("%q: %q, want %s", raw, got, want)
		}
	}
}

// Every command that reads a text file accepts UTF-16 and CRLF.
func TestTextFilesOfCommands(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	save := func(text string) {
		raw := config.MarkLittleEndian +
			inUTF16(strings.ReplaceAll(text, "\n", "\r\n"), binary.LittleEndian)
		if err := os.WriteFile(path, []byte(raw), 0o600); err != nil {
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
