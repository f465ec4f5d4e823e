package users

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"odradek/broker"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/record"
	"odradek/core/sasl"
)

// AddFirstUser adds a user to those with whom a cluster begins in a log directory.
func AddFirstUser(directory, user, password string) error {
	if HasMetadata(directory) {
		return &clierr.Error{Message: "a node has run on " + directory + ": its users are in its metadata",
			Hint: "start it and leave --data out; if nobody can log in, start it with a PLAINTEXT " +
				"listener on 127.0.0.1 for that"}
	}
	users, err := ReadFirstUsers(directory)
	if err != nil {
		return err
	}
	for _, m := range []sasl.SCRAM{sasl.SHA256, sasl.SHA512} {
		salt := []byte(rand.Text())
		users = append(users, m.Credential(user, m.SaltPassword(password, salt, passwordIterations),
			salt, passwordIterations))
	}
	if err := os.MkdirAll(directory, 0o750); err != nil {
		return clierr.File(err)
	}
	file, err := os.CreateTemp(directory, broker.FirstUsersFile+".*") // only its owner reads it
	if err != nil {
		return clierr.File(err)
	}
	defer os.Remove(file.Name())
	_, err = file.Write(broker.EncodeFirstUsers(users))
	if err = errors.Join(err, file.Sync(), file.Close()); err != nil {
		return err
	}
	return os.Rename(file.Name(), filepath.Join(directory, broker.FirstUsersFile))
}

// ReadFirstUsers reads those users. A file that cannot be read is no error once there are
// metadata: it has done its part then.
func ReadFirstUsers(directory string) (users []*record.UserScramCredentialRecord, err error) {
	path := filepath.Join(directory, broker.FirstUsersFile)
	contents, err := os.ReadFile(path)
	if err == nil {
		users, err = broker.ParseFirstUsers(contents)
	}
	if err == nil || errors.Is(err, fs.ErrNotExist) || HasMetadata(directory) {
		return users, nil
	}
	return nil, fmt.Errorf("read the first users from %s: %w", path, err)
}

// HasMetadata reports whether a log directory's metadata log has a segment.
func HasMetadata(directory string) bool {
	segments, _ := fs.Glob(os.DirFS(directory), log.DirName(kafka.MetadataTopic, 0)+"/*.log")
	return len(segments) > 0
}
