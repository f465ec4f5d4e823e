package console

import (
	"cmp"
	"errors"
	"math"

	"odradek/client/admin/queue"
	"odradek/cmd/odradek/internal/console/web"
)

// pageFetchesMax limits the fetches from a dead-letter topic for one page.
const pageFetchesMax = 8

type deadLettersPage struct {
	groupSubject
	Dead    deadLetters
	Warning error
	// First reports whether the page starts at the oldest dead letter.
	First bool
}

func showDeadLetters(r *web.Request, s groupSubject) error {
	partition, partitionErr := r.Int("partition", 0, 0, math.MaxInt32)
	offset, err := r.Int("offset", 0, 0, math.MaxInt64)
	if err = cmp.Or(partitionErr, err); err != nil {
		return err
	}
	page := deadLettersPage{groupSubject: s, First: partition == 0 && offset == 0}
	page.Dead, err = readDeadLetters(r.Context(), r, queue.DeadLetterQuery{Queue: s.Group.Name,
		From:     queue.Location{Partition: int32(partition), Offset: offset},
		CountMax: web.PageSize, FetchesMax: pageFetchesMax})
	if !errors.Is(err, queue.ErrNoDeadLetterTopic) {
		page.Warning = cmp.Or(queues(r).CheckDeadLetters(r.Context(), s.Group.Name, page.Dead.Topic),
			err)
	}
	return renderGroupPage(r, web.Page{Template: "dead_letters.html",
		Title: s.Group.Name + " dead letters", Data: page})
}
