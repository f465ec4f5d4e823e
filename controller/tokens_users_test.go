package controller_test

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/record"
)

// newNodeWithTokens returns a node with tokens that are named OWNER-REQUESTER.
func newNodeWithTokens(t *testing.T, settings ...config.Entry) *node {
	n := newNode(t, append(settings, config.Entry{Name: config.TokenSecret, Value: "secret"})...)
	for _, users := range [][2]string{{"a", "a"}, {"a", "b"}, {"b", "a"}, {"b", "b"}} {
		n.apply(t, []record.Record{&record.DelegationTokenRecord{TokenID: users[0] + "-" + users[1],
			Owner: "User:" + users[0], Requester: "User:" + users[1]}})
	}
	return n
}

func (n *node) expectTokens(t *testing.T, user string, want ...string) {
	t.Helper()
	response := controller.DescribeTokens(n.view, &kafka.Caller{Principal: kafka.User(user)},
		kmsg.NewPtrDescribeDelegationTokenRequest()).(*kmsg.DescribeDelegationTokenResponse)
	var got []string
	for _, token := range response.TokenDetails {
		got = append(got, token.TokenID)
	}
	if slices.Sort(got); !slices.Equal(got, want) {
		t.Errorf("%s sees the tokens %v, want %v", user, got, want)
	}
}

func TestRemovingAUserRemovesItsTokens(t *testing.T) {
	n := newNodeWithTokens(t)
	alter := func(request kmsg.AlterUserSCRAMCredentialsRequest) {
		records, _ := controller.AlterCredentials(n.view, client(), &request)
		n.apply(t, records)
	}
	set := func(mechanism int8) {
		alter(kmsg.AlterUserSCRAMCredentialsRequest{
			Upsertions: []kmsg.AlterUserSCRAMCredentialsRequestUpsertion{{Name: "a",
				Mechanism: mechanism, Iterations: 4096, Salt: []byte{1}, SaltedPassword: []byte{1}}}})
	}
	remove := func(user string, mechanism int8) {
		alter(kmsg.AlterUserSCRAMCredentialsRequest{
			Deletions: []kmsg.AlterUserSCRAMCredentialsRequestDeletion{
				{Name: user, Mechanism: mechanism}}})
	}
	set(1)
	set(1) // a new password
	set(2)
	remove("a", 1)
	remove("a", 1) // fails
	remove("b", 1) // fails: b authenticates in another way
	n.expectTokens(t, "a", "a-a", "a-b", "b-a")
	remove("a", 2)
	n.expectTokens(t, "a")
	n.expectTokens(t, "b", "b-b")
}

func TestOtherUsersTokensNeedAnAuthorizersConsent(t *testing.T) {
	newNodeWithTokens(t).expectTokens(t, "c")
	n := newNodeWithTokens(t, config.Entry{Name: config.SuperUsers, Value: "User:c"},
		config.Entry{Name: config.AuthorizerClass, Value: config.StandardAuthorizer})
	n.expectTokens(t, "c", "a-a", "a-b", "b-a", "b-b")
}
