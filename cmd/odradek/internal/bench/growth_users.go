package bench

import (
	"crypto/hmac"
	"crypto/pbkdf2"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"slices"
	"strings"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	// scramSHA256 is the mechanism's number in admin requests.
	scramSHA256     = 1
	scramIterations = 4096
	scramSalt       = "the salt of all users"
)

// saltedPassword is the same for all users. A client library derives it for every connection, which
// would spread a storm over several seconds.
var saltedPassword = sync.OnceValues(func() ([]byte, error) {
	return pbkdf2.Key(sha256.New, rand.Text(), []byte(scramSalt), scramIterations, sha256.Size)
})

func growUsers(t *trial) {
	users := numbered("user", t.size)
	count := func() int {
		request := &kmsg.DescribeUserSCRAMCredentialsRequest{}
		return len(call[kmsg.DescribeUserSCRAMCredentialsResponse](t.admin, request).Results)
	}
	verify := func() {
		t.await("users", t.size, count)
		t.authenticate(users[t.size-1]).close()
	}
	t.step("create")
	t.createUsers(users)
	t.step("describe")
	verify()
	t.restartAnd(verify)
	t.step("delete")
	for chunk := range slices.Chunk(users, changesMax) {
		request := &kmsg.AlterUserSCRAMCredentialsRequest{}
		for _, user := range chunk {
			request.Deletions = append(request.Deletions,
				kmsg.AlterUserSCRAMCredentialsRequestDeletion{Name: user, Mechanism: scramSHA256})
		}
		t.admin.do(request)
	}
	t.await("users", 0, count)
}

func growTokens(t *trial) {
	t.createUsers([]string{"user"})
	t.step("create")
	together(min(scriptConnections, t.size), func(worker int) {
		c := t.authenticate("user")
		for i := worker; i < t.size; i += scriptConnections {
			c.do(&kmsg.CreateDelegationTokenRequest{Version: 2, MaxLifetimeMillis: -1})
		}
	})
	verify := func() {
		c := t.authenticate("user")
		request := &kmsg.DescribeDelegationTokenRequest{Version: 2}
		t.await("tokens", t.size, func() int {
			return len(call[kmsg.DescribeDelegationTokenResponse](c, request).TokenDetails)
		})
	}
	t.step("describe")
	verify()
	t.restartAnd(verify)
}

func (t *trial) createUsers(users []string) {
	password, err := saltedPassword()
	t.check(err)
	for chunk := range slices.Chunk(users, changesMax) {
		request := &kmsg.AlterUserSCRAMCredentialsRequest{}
		for _, user := range chunk {
			request.Upsertions = append(request.Upsertions, kmsg.AlterUserSCRAMCredentialsRequestUpsertion{
				Name: user, Mechanism: scramSHA256, Iterations: scramIterations,
				Salt: []byte(scramSalt), SaltedPassword: password})
		}
		t.admin.do(request)
	}
	t.admin.awaitMetadata()
}

// authenticate connects to the SASL listener as a user from createUsers. Source: RFC 5802.
func (t *trial) authenticate(user string) *conn {
	password, err := saltedPassword()
	t.check(err)
	c := t.dialAt(t.cluster.secure, nil)
	exchange := func(message string) string {
		request := &kmsg.SASLAuthenticateRequest{Version: 1, SASLAuthBytes: []byte(message)}
		return string(call[kmsg.SASLAuthenticateResponse](c, request).SASLAuthBytes)
	}
	c.do(&kmsg.SASLHandshakeRequest{Version: 1, Mechanism: "SCRAM-SHA-256"})
	clientFirst := "n=" + user + ",r=" + rand.Text()
	serverFirst := exchange("n,," + clientFirst)
	nonce, _, _ := strings.Cut(serverFirst, ",")
	clientFinal := "c=biws," + nonce
	clientKey := sign(password, "Client Key")
	storedKey := sha256.Sum256(clientKey)
	proof := sign(storedKey[:], clientFirst+","+serverFirst+","+clientFinal)
	subtle.XORBytes(proof, proof, clientKey)
	exchange(clientFinal + ",p=" + base64.StdEncoding.EncodeToString(proof))
	return c
}

func sign(key []byte, message string) []byte {
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte(message))
	return mac.Sum(nil)
}
