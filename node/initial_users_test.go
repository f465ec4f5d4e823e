package node

import (
	"testing"

	"odradek/broker"
	"odradek/node/logdir"
)

// Kafka 4.4 wrote the directory, with `kafka-storage format --add-scram`.
func TestInitialUsersInFormattedSnapshot(t *testing.T) {
	users, err := logdir.InitialUsers("testdata/formatted-4.4", broker.ParseFirstUsers)
	if err != nil || len(users) != 1 || users[0].Name != "admin" {
		t.Errorf("got %d users, want admin: %v", len(users), err)
	}
}
