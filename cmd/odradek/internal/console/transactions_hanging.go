package console

import (
	"cmp"
	"fmt"
	"math"
	"net/http"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/client/admin"
	"odradek/cmd/odradek/internal/console/web"
	"odradek/core/base/units"
)

type hangingPage struct {
	web.List[kadm.DescribedProducer]
	Idle time.Duration
	// Err means that the list may be incomplete.
	Err error
}

// listHanging lists the hanging transactions. The search queries every partition, so it runs in one
// live update after the page has loaded, and is not repeated.
func listHanging(r *web.Request) error {
	page := web.Page{Template: "hanging.html", Title: "Hanging transactions", Nav: "/transactions"}
	text := cmp.Or(r.Field("idle"), admin.TransactionTimeoutMax.String())
	idle, err := units.ParseDuration(text)
	if err != nil {
		page.Err = web.Invalid("Invalid idle time: %v.", err)
	} else if r.Live() {
		found, err := findHanging(r, idle)
		page.Data = hangingPage{web.Paginate(r, found), idle, err}
	}
	return r.Render(page)
}

func findHanging(r *web.Request, idle time.Duration) ([]kadm.DescribedProducer, error) {
	metadata, err := admin.ReadMetadata(r.Context(), r.Client(), strings.Fields(r.Field("topic"))...)
	if err != nil {
		return nil, err
	}
	for _, t := range metadata.Topics.Sorted() {
		if t.Err != nil {
			return nil, web.Wrap("search topic "+t.Topic, t.Err)
		}
	}
	if len(metadata.Topics) == 0 {
		return nil, nil
	}
	return admin.FindHangingTransactions(r.Context(), r.Admin(),
		admin.AssignmentOf(metadata.Topics.TopicsSet()), admin.IdleLongerThan(idle, time.Now()))
}

func abortHanging(r *web.Request) error {
	open, err := selectedHanging(r)
	if err != nil {
		return err
	}
	back := hangingPath + "?" + r.URL.Query().Encode()
	if err := r.Confirm(web.Confirmation{Title: "Abort the hanging transaction?",
		Text: "This writes an abort marker to one partition. read_committed consumers then skip the " +
			"transaction's records and continue. If ACLs hide a transactional ID from you, its " +
			"healthy transaction also appears to hang, and aborting it loses records.",
		Items: []string{fmt.Sprintf("%s partition %d, from offset %d, by producer %d",
			open.Topic, open.Partition, open.CurrentTxnStartOffset, open.ProducerID)},
		Type: open.Topic, Button: "Abort transaction", Cancel: back}); err != nil {
		return err
	}
	if err := admin.WriteAbortMarker(r.Context(), r.Admin(), open); err != nil {
		return err
	}
	return r.Done(back, "Aborted the transaction of producer %d in %s partition %d.",
		open.ProducerID, open.Topic, open.Partition)
}

// selectedHanging returns the form's transaction if it is still open and has no coordinator.
func selectedHanging(r *web.Request) (open kadm.DescribedProducer, err error) {
	topic := r.PostForm.Get("topic") // the URL's "topic" is the search filter
	r.Audit().Object = topic
	partition, badPartition := r.Int("partition", -1, 0, math.MaxInt32)
	offset, badOffset := r.Int("offset", -1, 0, math.MaxInt64)
	if topic == "" || partition < 0 || offset < 0 || badPartition != nil || badOffset != nil {
		return open, web.Invalid("A topic, a partition and a start offset are required.")
	}
	open, found, err := admin.OpenTransactionAt(r.Context(), r.Admin(), topic, int32(partition),
		offset)
	if err != nil || !found {
		return open, cmp.Or(err, web.NotFound(
			"No open transaction begins at offset %d of %s partition %d.", offset, topic, partition))
	}
	t, tracked, err := admin.TrackedTransaction(r.Context(), r.Admin(), open)
	if tracked {
		return open, web.Errorf(http.StatusConflict, "The transaction is not hanging: it belongs to "+
			"%s, is in state %s, and will be completed by its coordinator.", t.TxnID, t.State)
	}
	return open, err
}
