package logdir

import "testing"

// Kafka 4.4 wrote the directory, with `kafka-storage format --add-scram`.
func TestInitialUsersInFormattedSnapshot(t *testing.T) {
	users, err := InitialUsers("testdata/formatted-4.4")
	if err != nil || len(users) != 1 || users[0].Name != "admin" {
		t.Errorf("got %d users, want admin: %v", len(users), err)
	}
}
