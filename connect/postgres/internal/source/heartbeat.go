package source

import (
	"context"

	"odradek/connect/postgres/internal/connection"
	"odradek/netio/wait"
)

const heartbeatPart = "heartbeat.action.query"

// runHeartbeats runs heartbeat.action.query until ctx ends. It has its own session, with the role's
// search path, so that a slow statement does not delay the stream.
func (s *source) runHeartbeats(ctx context.Context) {
	for ctx.Err() == nil {
		if err := s.heartbeatSession(ctx); ctx.Err() == nil {
			s.task.FailPart(heartbeatPart, err)
			wait.Sleep(ctx, max(s.heartbeat, afterConflict))
		}
	}
}

func (s *source) heartbeatSession(ctx context.Context) error {
	o := s.connection
	o.Parameters = map[string]string{
		"application_name": s.application, "lock_timeout": "1s", "idle_session_timeout": "0"}
	conn, err := connection.Open(ctx, o, s.access)
	if err != nil {
		return err
	}
	defer connection.Close(conn)
	wait.Until(ctx, s.heartbeat, func() bool {
		if err = conn.Exec(ctx, s.heartbeatQuery).Close(); err == nil {
			s.task.RecoverPart(heartbeatPart)
		}
		return err != nil
	})
	return err
}
