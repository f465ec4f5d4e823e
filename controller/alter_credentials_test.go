package controller_test

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
	"odradek/controller"
	"odradek/core/metadata/record"
)

func TestACredentialDoesNotShareTheRequestsBuffer(t *testing.T) {
	salt := []byte("salt")
	records, _ := controller.AlterCredentials(newNode(t).view, client(),
		&kmsg.AlterUserSCRAMCredentialsRequest{
			Upsertions: []kmsg.AlterUserSCRAMCredentialsRequestUpsertion{
				{Name: "a", Mechanism: 1, Iterations: 4096, Salt: salt, SaltedPassword: []byte{1}}}})
	clear(salt)
	if got := records[0].(*record.UserScramCredentialRecord).Salt; string(got) != "salt" {
		t.Errorf("the salt is %q", got)
	}
}
