package cli

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"os"
	"strings"

	"odradek/core/base/units"
	"odradek/core/metadata/config"
)

// ReadText returns the contents of a text file of at most bytesMax bytes, with its encoding and
// line endings normalized, and a name for use in messages. The path "-" selects in, unless in is
// nil.
func ReadText(in io.Reader, path string, bytesMax int64) (text, name string, err error) {
	name = "standard input"
	if path != "-" || in == nil {
		file, err := os.Open(path)
		if err != nil {
			return "", path, FileError(err)
		}
		defer file.Close()
		in, name = file, path
	}
	raw, err := io.ReadAll(io.LimitReader(in, bytesMax+1))
	if err != nil {
		return "", name, FileError(err)
	}
	if int64(len(raw)) > bytesMax {
		return "", name, &Error{Message: fmt.Sprintf("%s exceeds the size limit of %s",
			name, units.ByteSize(bytesMax))}
	}
	text, err = config.DecodeText(raw)
	if err != nil {
		return "", name, &Error{Message: name + ": " + err.Error(), Cause: err,
			Hint: "save the file as UTF-8 text"}
	}
	return text, name, nil
}

// ReadTextContext is like ReadText, but returns ErrInterrupted when ctx ends, even if it is waiting
// for a terminal or a pipe. The caller must not use in after that.
func ReadTextContext(ctx context.Context, in io.Reader, path string,
	bytesMax int64) (text, name string, err error) {
	type result struct {
		text, name string
		err        error
	}
	done := make(chan result, 1)
	go func() {
		text, name, err := ReadText(in, path, bytesMax)
		done <- result{text, name, err}
	}()
	select {
	case r := <-done:
		return r.text, r.name, r.err
	case <-ctx.Done():
		return "", path, ErrInterrupted
	}
}

// secretBytesMax limits the size of a password, token or PEM file.
const secretBytesMax = 512 << 10

// ReadSecret reads a password or token and strips the trailing newline.
func ReadSecret(path string) (string, error) {
	text, _, err := ReadText(nil, path, secretBytesMax)
	return strings.TrimRight(text, "\r\n"), err
}

// ReadKeyPair reads a certificate and its key from PEM files. keyPath is empty if one file has
// both.
func ReadKeyPair(certificatePath, keyPath string) (tls.Certificate, error) {
	certificate, _, certificateErr := ReadText(nil, certificatePath, secretBytesMax)
	key, _, keyErr := ReadText(nil, cmp.Or(keyPath, certificatePath), secretBytesMax)
	if err := cmp.Or(certificateErr, keyErr); err != nil {
		return tls.Certificate{}, err
	}
	return tls.X509KeyPair([]byte(certificate), []byte(key))
}

// ConfigBytesMax limits the size of a properties file. It is four times the limit of
// config.ParseProperties, to allow for multi-byte encodings.
const ConfigBytesMax = 4 << 20
