package providers

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"unicode/utf8"

	"odradek/core/metadata/config"
)

// fileBytesMax bounds the size of a provider's file. It matches the limit for Kubernetes secrets.
const fileBytesMax = 1 << 20

var errNotAllowed = errors.New("the file is outside the provider's " + allowedPaths)

func newFileProvider(paths string, _ bool) (provider, error) {
	allowed, err := parseAllowList(paths)
	return func(path, key string) (string, error) {
		if path == "" {
			return "", errors.New("write ${PROVIDER:FILE:KEY}")
		}
		text, err := allowed.read(path)
		if err != nil {
			return "", err
		}
		properties, err := config.ParseProperties(text)
		if err != nil { // do not wrap err, which quotes the file's contents
			return "", errors.New(`the file has a malformed \u escape: write a backslash as \\`)
		}
		for _, property := range slices.Backward(properties) {
			if property.Key == key {
				return property.Value, nil
			}
		}
		return "", errors.New("the file has no such key")
	}, err
}

func newDirectoryProvider(paths string, _ bool) (provider, error) {
	allowed, err := parseAllowList(paths)
	return func(path, key string) (string, error) {
		if path == "" || key != filepath.Base(key) {
			return "", errors.New("write ${PROVIDER:DIRECTORY:FILE}, without a slash in FILE")
		}
		return allowed.read(filepath.Join(path, key))
	}, err
}

// allowList holds the files and directories that a provider may read. An empty list allows all.
type allowList []string

func parseAllowList(paths string) (list allowList, err error) {
	if paths == "" {
		return nil, nil
	}
	for path := range strings.SplitSeq(strings.TrimSuffix(paths, ","), ",") {
		if path = strings.TrimSpace(path); !filepath.IsAbs(path) {
			return nil, fmt.Errorf("%q is not an absolute path", path)
		}
		if _, err := os.Stat(path); err != nil {
			return nil, err
		}
		list = append(list, path)
	}
	return list, nil
}

// locate resolves symbolic links and checks that the target is allowed. Its errors do not reveal
// whether a file outside the list exists.
func (list allowList) locate(path string) (string, error) {
	path, err := filepath.Abs(path)
	if err != nil || len(list) == 0 {
		return path, err
	}
	target, missing := filepath.EvalSymlinks(path)
	for _, allowed := range list {
		if missing != nil && isWithin(allowed, path) {
			return "", missing
		}
		// Resolve the allowed path on every call, because Kubernetes updates a secret by pointing a link
		// at a new directory.
		root, err := filepath.EvalSymlinks(allowed)
		if missing == nil && err == nil && isWithin(root, target) {
			return target, nil
		}
	}
	return "", errNotAllowed
}

func isWithin(root, path string) bool {
	relative, err := filepath.Rel(root, path)
	return err == nil && filepath.IsLocal(relative)
}

func (list allowList) read(path string) (string, error) {
	path, err := list.locate(path)
	if err != nil {
		return "", err
	}
	// O_NONBLOCK: opening a named pipe would block
	file, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return "", err
	}
	defer file.Close()
	if info, err := file.Stat(); err != nil || !info.Mode().IsRegular() {
		return "", errors.New("not a regular file")
	}
	data, err := io.ReadAll(io.LimitReader(file, fileBytesMax+1))
	if err != nil {
		return "", err
	}
	if len(data) > fileBytesMax {
		return "", fmt.Errorf("the file is larger than %d bytes", fileBytesMax)
	}
	text, err := config.DecodeText(data)
	if err == nil && !utf8.ValidString(text) {
		return "", errors.New("the file's encoding is unknown: save it as UTF-8")
	}
	return text, err
}
