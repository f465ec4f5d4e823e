package serve

import (
	"errors"
	"net"

	"odradek/cmd/odradek/internal/console"
	"odradek/core/env"
)

// notifyVariable names the socket of whoever wants to be told.
const notifyVariable = "NOTIFY_SOCKET"

// notifySupervisor tells systemd, or whoever started this process in its way, what state
// the node is in: a service that needs the broker is started once it serves. Without
// the variable nobody asks. Source: sd_notify(3).
func notifySupervisor(c *console.Console, log env.Log, state string) {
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
