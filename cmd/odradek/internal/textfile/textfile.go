package textfile

import (
	"fmt"
	"io"
	"os"
	"strings"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/core/metadata/config"
	"odradek/internal/units"
)

// Read reads a text that a person has saved, in whatever encoding and with whatever
// line ends their editor has. The path "-" stands for in, unless that is nil. about names
// the file in messages; bytesMax bounds it.
func Read(in io.Reader, path string, bytesMax int64) (text, about string, err error) {
	about = "standard input"
	if path != "-" || in == nil {
		file, err := os.Open(path)
		if err != nil {
			return "", path, clierr.File(err)
		}
		defer file.Close()
		in, about = file, path
	}
	raw, err := io.ReadAll(io.LimitReader(in, bytesMax+1))
	if err != nil {
		return "", about, clierr.File(err)
	}
	if int64(len(raw)) > bytesMax {
		return "", about, &clierr.Error{Message: fmt.Sprintf("%s is longer than %s, the most that is read",
			about, units.ByteSize(bytesMax))}
	}
	text, err = config.DecodeText(raw)
	if err != nil {
		return "", about, &clierr.Error{Message: about + ": " + err.Error(), Cause: err,
			Hint: "save it as UTF-8 text"}
	}
	return text, about, nil
}

// secretBytesMax bounds a file with a password or a token.
const secretBytesMax = 512 << 10

// ReadSecret reads a password or token, without the end of its line.
func ReadSecret(path string) (string, error) {
	text, _, err := Read(nil, path, secretBytesMax)
	return strings.TrimRight(text, "\r\n"), err
}

// ConfigBytesMax bounds a file of settings: four times what config.ParseProperties takes,
// since an encoding may need so much more.
const ConfigBytesMax = 4 << 20
