package users

import (
	"crypto/rand"
	"errors"
	"os"
	"path/filepath"

	"odradek/broker"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/core/sasl"
	"odradek/internal/logdir"
)

// AddFirstUser adds a user to those with whom a cluster begins in a log directory.
func AddFirstUser(directory, user, password string) error {
	if logdir.HasMetadata(directory) {
		return &clierr.Error{Message: "a node has run on " + directory + ": its users are in its metadata",
			Hint: "start it and leave --data out; if nobody can log in, start it with a PLAINTEXT " +
				"listener on 127.0.0.1 for that"}
	}
	users, err := logdir.InitialUsers(directory)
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
