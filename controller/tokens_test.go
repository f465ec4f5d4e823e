package controller

import (
	"math/rand/v2"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
)

// A command line would take such an ID for a flag. One random UUID in 64 starts with a dash.
func TestTokenIDsDoNotStartWithADash(t *testing.T) {
	v := View{Image: image.Empty(), Static: &config.Static{}, Random: rand.NewPCG(1, 2)}
	caller := &kafka.Caller{Principal: kafka.User("a")}
	for range 1000 {
		token, _ := v.newToken(caller, kmsg.NewPtrCreateDelegationTokenRequest())
		if token.TokenID[0] == '-' {
			t.Fatalf("got the token ID %s", token.TokenID)
		}
	}
}
