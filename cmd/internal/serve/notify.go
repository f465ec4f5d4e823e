package serve

import (
	"errors"
	"net"

	"odradek/cmd/internal/cli"
	"odradek/core/env"
)

// notifyVariable names the socket of the service manager.
const notifyVariable = "NOTIFY_SOCKET"

// notifySupervisor reports the node's state to systemd or a compatible service manager, if there is
// one, so that dependent services start only when the broker is ready. Source: sd_notify(3).
func notifySupervisor(c *cli.Console, log env.Log, state string) {
	name := c.Getenv(notifyVariable)
	if name == "" {
		return
	}
	socket, err := net.DialUnix("unixgram", nil, &net.UnixAddr{Name: name, Net: "unixgram"})
	if err == nil {
		_, err = socket.Write([]byte(state))
		err = errors.Join(err, socket.Close())
	}
	if err != nil {
		log.Warn("cannot write to NOTIFY_SOCKET", "state", state, "error", err)
	}
}
