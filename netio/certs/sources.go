package certs

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"
	"syscall"

	"odradek/core/metadata/config"
)

// fileBytesMax bounds the size of a key store or trust store. A bundle of all public CAs takes 250
// KiB.
const fileBytesMax = 4 << 20

// sources holds the settings and the contents of the files that they name. Equal sources yield
// equal profiles.
type sources struct {
	settings          config.TLS
	chain, key, trust source
}

// source is a file or a setting with inline PEM text. The zero value means unset.
type source struct {
	// name identifies the source in errors.
	name string
	data string
}

func readSources(t config.TLS, readFile func(string) (string, error)) (s sources, err error) {
	read := func(fileSetting, path, inlineSetting, inline string) source {
		switch {
		case err != nil || path == "" && inline == "":
			return source{}
		case path == "":
			return source{inlineSetting, inline}
		case strings.Contains(path, pemBegin): // keep a private key out of errors, which quote the path
			err = fmt.Errorf("%s is PEM text, not a path: use %s", fileSetting, inlineSetting)
			return source{}
		case inline != "":
			err = fmt.Errorf("%s and %s are both set: keep one", fileSetting, inlineSetting)
			return source{}
		}
		file := source{name: fileSetting + " " + path}
		if file.data, err = readFile(path); err != nil {
			err = fmt.Errorf("%s: %w", file.name, err)
		}
		return file
	}
	s.settings = t
	s.chain = read(config.SSLKeystoreLocation, t.Keystore, config.SSLKeystoreChain, t.InlineChain)
	s.key = read(config.SSLKeyLocation, t.KeyFile, config.SSLKeystoreKey, t.InlineKey)
	s.trust = read(config.SSLTruststoreLocation, t.Truststore, config.SSLTruststoreCertificates,
		t.InlineTrust)
	return s, err
}

func readFile(path string) (string, error) {
	// O_NONBLOCK: opening a named pipe would block
	file, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	var failed *fs.PathError
	if errors.As(err, &failed) {
		return "", failed.Err
	}
	defer file.Close()
	if info, err := file.Stat(); err != nil || !info.Mode().IsRegular() {
		return "", errors.New("not a regular file")
	}
	data, err := io.ReadAll(io.LimitReader(file, fileBytesMax+1))
	if len(data) > fileBytesMax {
		return "", fmt.Errorf("the file is larger than %d bytes", fileBytesMax)
	}
	return string(data), err
}

// addTo parses the source into k, if it is set.
func (s source) addTo(k *keystore) error {
	if s.name == "" {
		return nil
	}
	if err := k.parse([]byte(s.data)); err != nil {
		return fmt.Errorf("%s: %w", s.name, err)
	}
	return nil
}
