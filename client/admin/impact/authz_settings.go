package impact

import (
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin"
	"odradek/core/acl"
)

// ReadAuthorizerSettings returns the authorizer settings of the first broker that responds. The
// settings only refine warnings, so a failure is not an error: reported is then false.
func ReadAuthorizerSettings(client *kgo.Client, brokers []int32, timeout time.Duration) (
	settings acl.Settings, reported bool) {
	brokers = brokers[:min(len(brokers), 3)] // enough to tolerate two failures
	results := make(chan *ACLPolicy, len(brokers))
	for _, id := range brokers {
		go func() {
			// Do not use the caller's context: cancelling the slower requests when the caller is done
			// would close a connection that other requests share.
			ctx, cancel := context.WithTimeout(client.Context(), timeout)
			defer cancel()
			found, complete, err := admin.AuthorizerSettings(ctx, client.Broker(int(id)), id)
			if err != nil && !errors.Is(err, kerr.ClusterAuthorizationFailed) {
				results <- nil
			} else {
				results <- &ACLPolicy{Settings: found, Reported: complete}
			}
		}()
	}
	for range brokers {
		if p := <-results; p != nil {
			return p.Settings, p.Reported
		}
	}
	return settings, false
}
