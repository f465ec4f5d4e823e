package client

import (
	"odradek/core/metadata/config"
	"odradek/core/sasl"
	"odradek/core/task"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// SASL returns a SASL client for the connection. Its Authenticator fails with sasl.ErrRejected if
// the broker rejects the credentials, and with ErrGone if no response arrives.
func (c *Conn) SASL(t *task.Task, as config.Login) sasl.Client {
	return sasl.Client{Login: as, Nonce: sasl.Nonce(c.options.World.Random),
		Request: func(q kmsg.Request) (kmsg.Response, error) {
			if _, response := c.Call(t, q); response != nil {
				return response, nil
			}
			return nil, ErrGone
		}}
}
