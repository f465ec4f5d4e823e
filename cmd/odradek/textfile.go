package main

import (
	"fmt"
	"io"
	"os"

	"odradek/core/metadata/config"
)

// Byte-order marks, with which editors say how a file is encoded.
const (
	markUTF8         = config.MarkUTF8
	markLittleEndian = config.MarkLittleEndian
	markBigEndian    = config.MarkBigEndian
)

// readTextFile reads a text that a person has saved, in whatever encoding and with whatever
// line ends their editor has. The path "-" stands for in, unless that is nil. about names
// the file in messages; bytesMax bounds it.
func readTextFile(in io.Reader, path string, bytesMax int64) (text, about string, err error) {
	about = "standard input"
	if path != "-" || in == nil {
		file, err := os.Open(path)
		if err != nil {
			return "", path, fileFault(err)
		}
		defer file.Close()
		in, about = file, path
	}
	raw, err := io.ReadAll(io.LimitReader(in, bytesMax+1))
	if err != nil {
		return "", about, fileFault(err)
	}
	if int64(len(raw)) > bytesMax {
		return "", about, &fault{sentence: fmt.Sprintf("%s is longer than %s, the most that is read",
			about, byteSize(bytesMax))}
	}
	text, err = decodeText(raw)
	if err != nil {
		return "", about, &fault{sentence: about + ": " + err.Error(), cause: err,
			hint: "save it as UTF-8 text"}
	}
	return text, about, nil
}

// decodeText returns the text of a file in any of the encodings that editors use.
func decodeText(raw []byte) (string, error) { return config.DecodeText(raw) }
