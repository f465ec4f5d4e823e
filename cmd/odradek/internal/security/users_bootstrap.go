package security

import (
	"crypto/rand"
	"errors"
	"os"
	"path/filepath"

	"odradek/broker"
	"odradek/client/admin"
	"odradek/cmd/internal/cli"
	"odradek/core/metadata/record"
	"odradek/core/sasl"
	"odradek/node/logdir"
)

// firstUsers returns the bootstrap credentials in a log directory that no node has used yet.
func firstUsers(directory string) ([]*record.UserScramCredentialRecord, error) {
	if logdir.HasMetadata(directory) {
		return nil, &cli.Error{
			Message: "log directory " + directory + " is already initialized; its " +
				"users are stored in the metadata log",
			Hint: "start the node and omit --data; if no user can authenticate, add a temporary PLAINTEXT " +
				"listener on 127.0.0.1"}
	}
	return logdir.InitialUsers(directory, broker.ParseFirstUsers)
}

// addFirstUser adds a user to the bootstrap credentials in a log directory.
func addFirstUser(directory, user, password string) error {
	users, err := firstUsers(directory)
	if err != nil {
		return err
	}
	for _, m := range []sasl.SCRAM{sasl.SHA256, sasl.SHA512} {
		salt := []byte(rand.Text())
		salted := m.SaltPassword(password, salt, admin.PasswordIterations)
		users = append(users, m.Credential(user, salted, salt, admin.PasswordIterations))
	}
	if err := os.MkdirAll(directory, 0o750); err != nil {
		return cli.FileError(err)
	}
	file, err := os.CreateTemp(directory, broker.FirstUsersFile+".*") // CreateTemp uses mode 0600
	if err != nil {
		return cli.FileError(err)
	}
	defer os.Remove(file.Name())
	_, err = file.Write(broker.EncodeFirstUsers(users))
	if err = errors.Join(err, file.Sync(), file.Close()); err != nil {
		return err
	}
	return os.Rename(file.Name(), filepath.Join(directory, broker.FirstUsersFile))
}
