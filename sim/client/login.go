package client

import (
	"odradek/core/metadata/config"
	"odradek/core/sasl"
	"odradek/core/task"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Login prepares a login over the connection. The error of its LogIn wraps sasl.ErrRefused if the
// broker has refused it, and ErrGone if an answer did not come.
func (c *Conn) Login(t *task.Task, as config.Login) sasl.Client {
	return sasl.Client{Login: as, Nonce: sasl.Nonce(c.options.World.Random),
		Ask: func(q kmsg.Request) (kmsg.Response, error) {
			if _, response := c.Call(t, q); response != nil {
				return response, nil
			}
			return nil, ErrGone
		}}
}
