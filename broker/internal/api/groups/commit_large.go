package groups

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/core/coordinator"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/core/wire"
)

// beginLargeCommit starts an OffsetCommit that worker threads decode and encode. It counts as
// request memory until it has a response, and its connection keeps nothing of it.
func (h *Handler) beginLargeCommit(k session.Ticket, raw session.RawRequest) {
	c := &commit{handler: h, ticket: k, done: &task.Future[struct{}]{},
		from: coordinator.Client{ID: raw.Caller.ClientID, Host: "/" + raw.Caller.Host}}
	h.World.Loop.SpawnIn(k.Session.Class(len(raw.Body)), "OffsetCommit", func(t *task.Task) {
		var err error
		k.OnWorker(t, &raw, func() {
			err = wire.ParseOffsetCommit(&c.request, raw.Header.Version, raw.Body)
		})
		defer raw.Frame.Release()
		if err != nil {
			k.Disconnect()
			return
		}
		c.start()
		// Await cannot fail without a deadline.
		_, _ = c.done.Await(t, kafka.Never, "the coordinator's response")
		var response kmsg.Response
		k.OnWorker(t, &raw, func() { response = c.takeResponse() })
		k.RespondLarge(t, &raw, response)
	})
}
