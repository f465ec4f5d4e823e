package kerberos

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/jcmturner/gokrb5/v8/keytab"
)

// keytabBytesMax limits a keytab file. An entry takes about 100 bytes.
const keytabBytesMax = 16 << 20

// readKeytab reads a keytab that has at least one key. The path may start with FILE: or WRFILE:.
func readKeytab(path string) (*keytab.Keytab, error) { return readKeytabWith(path, os.Open) }

// readKeytabWith is readKeytab with another way to open the file.
func readKeytabWith(path string, open func(string) (*os.File, error)) (*keytab.Keytab, error) {
	if kind, rest, ok := strings.Cut(path, ":"); ok &&
		(strings.EqualFold(kind, "FILE") || strings.EqualFold(kind, "WRFILE")) {
		path = rest
	}
	file, err := open(path)
	if err != nil {
		return nil, fmt.Errorf("read keytab: %w", err)
	}
	defer file.Close()
	data, err := io.ReadAll(io.LimitReader(file, keytabBytesMax+1))
	if err != nil {
		return nil, fmt.Errorf("read keytab: %w", err)
	}
	keys, err := parseKeytab(data)
	if err != nil {
		return nil, fmt.Errorf("read keytab %s: %w", path, err)
	}
	return keys, nil
}

// parseKeytab checks the framing itself, because gokrb5 overlooks some truncations. It discards
// gokrb5's errors, which quote the keys.
//
//	05 02 | length (int32) | entry | length | entry ...
//
// A negative length marks a deleted entry, and 0 the end.
func parseKeytab(data []byte) (keys *keytab.Keytab, err error) {
	defer recoverMalformed(&err)
	if len(data) > keytabBytesMax || len(data) >= 2 && (data[0] != 5 || data[1] != 2) {
		return nil, errors.New("the file is not a keytab")
	}
	for rest := data[min(2, len(data)):]; len(rest) > 0; {
		size := int64(len(rest))
		if size >= 4 {
			size = int64(int32(binary.BigEndian.Uint32(rest)))
		}
		if size == 0 {
			break
		}
		if size = 4 + max(size, -size); size > int64(len(rest)) {
			return nil, errors.New("the file is truncated")
		}
		rest = rest[size:]
	}
	keys = keytab.New()
	if len(data) > 2 && keys.Unmarshal(data) != nil {
		return nil, errors.New("the file is corrupt")
	}
	if len(keys.Entries) == 0 {
		return nil, errors.New("the file has no keys")
	}
	return keys, nil
}
