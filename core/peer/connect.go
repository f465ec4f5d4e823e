package peer

import (
	"odradek/core/kafka"
	"odradek/core/task"
)

// Connect opens and authenticates the connection if it is not open. Request connects automatically,
// so call Connect only to distinguish a request that was never sent from one whose outcome is
// unknown.
func (p *Peer) Connect(t *task.Task, deadline kafka.Instant) error {
	_, err := p.connect(t, deadline)
	if err != nil {
		p.logFailure(t.Now(), err)
	}
	return err
}
