package console

import (
	"cmp"
	"context"
	"fmt"
	"html/template"
	"net/http"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin"
	"odradek/cmd/odradek/internal/console/web"
)

// The section for transactional IDs and hanging transactions must never write an abort marker for a
// transaction that a coordinator reports, because the coordinator might still commit it.

// hangingPath is not under /transactions/, because any name there could be a transactional ID.
const hangingPath = "/hanging-transactions"

// registerTransactions adds /transactions and /hanging-transactions.
func registerTransactions(router *web.Router) {
	section := newSection(router, "transactions",
		template.FuncMap{"isOpen": admin.TransactionIsOpen, "age": age})
	section.Handle("GET /transactions", listTransactions)
	section.Handle("GET /transactions/{id}", showTransaction)
	section.Handle("POST /transactions/{id}/abort", abortTransaction)
	section.Handle("GET "+hangingPath, listHanging)
	section.Handle("POST "+hangingPath+"/abort", abortHanging)
}

type transactionListPage struct {
	web.List[kadm.ListedTransaction]
	// Open has the details of the open transactions on this page. They are fetched after the list, so
	// their states may be newer than those in List.
	Open                 kadm.DescribedTransactions
	ListErr, DescribeErr error
}

func listTransactions(r *web.Request) error {
	var filter admin.TransactionFilter
	if state := r.Field("state"); state != "" {
		filter.States = []string{web.Shorten(40, state)}
	}
	ctx, cancel := context.WithTimeout(r.Context(), r.Timeout()/4) // a coordinator may be down
	defer cancel()
	all, err := admin.ListTransactions(ctx, r.Admin(), filter, time.Now())
	if err == nil {
		err = admin.CheckTransactionLog(ctx, r.Admin())
	}
	type row = kadm.ListedTransaction
	all = web.Search(r, all, func(t row) string { return fmt.Sprint(t.TxnID, " ", t.ProducerID) })
	web.Sort(r, all, map[string]func(a, b row) int{
		"id":          func(a, b row) int { return cmp.Compare(a.TxnID, b.TxnID) },
		"state":       func(a, b row) int { return cmp.Compare(a.State, b.State) },
		"coordinator": func(a, b row) int { return cmp.Compare(a.Coordinator, b.Coordinator) },
	})
	p := transactionListPage{List: web.Paginate(r, all), ListErr: err}
	p.describeOpen(r)
	return r.Render(web.Page{Template: "list.html", Title: "Transactions", Data: p})
}

func (p *transactionListPage) describeOpen(r *web.Request) {
	var ids []string
	for _, t := range p.Items {
		if admin.TransactionIsOpen(t.State) {
			ids = append(ids, t.TxnID)
		}
	}
	if len(ids) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), r.Timeout()/4)
	defer cancel()
	open, err := r.Admin().DescribeTransactions(ctx, ids...)
	for _, t := range open {
		err = cmp.Or(err, t.Err)
	}
	p.Open, p.DescribeErr = open, web.Wrap("describe the open transactions", err)
}

type transactionDetailPage struct {
	kadm.DescribedTransaction
	Timeout    time.Duration
	Partitions web.List[admin.TopicPartitions]
	Identity   string
}

func showTransaction(r *web.Request) error {
	t, err := admin.DescribeTransaction(r.Context(), r.Admin(), r.Name("id"))
	if err != nil {
		return err
	}
	return r.Render(web.Page{Template: "detail.html", Title: t.TxnID, Data: transactionDetailPage{t,
		time.Duration(t.TimeoutMillis) * time.Millisecond,
		web.Paginate(r, admin.AssignmentOf(t.Topics)), transactionIdentity(t)}})
}

func abortTransaction(r *web.Request) error {
	t, err := admin.DescribeTransaction(r.Context(), r.Admin(), r.Name("id"))
	if err != nil {
		return err
	}
	if t.State != "Ongoing" || r.Field("transaction") != transactionIdentity(t) {
		return web.Errorf(http.StatusConflict,
			"The transaction that you selected is no longer ongoing. Nothing was changed.")
	}
	path := web.Path("transactions", t.TxnID)
	if err := r.Confirm(web.Confirmation{Title: "Abort the transaction of " + t.TxnID + "?",
		Text: "Its records in these partitions will never reach read_committed consumers. The " +
			"producer is fenced: its requests are rejected until it reinitializes.",
		Items:  []string{cmp.Or(admin.Abbreviate(admin.AssignmentOf(t.Topics)), "none that you can see")},
		Button: "Abort transaction", Cancel: path}); err != nil {
		return err
	}
	newClient := func(ctx context.Context, options ...kgo.Opt) (*kgo.Client, error) {
		return r.Session.NewClient(append(options, kgo.WithContext(ctx))...)
	}
	if err := admin.FenceProducer(r.Context(), t, newClient); err != nil {
		return err
	}
	return r.Done(path, "Aborted the transaction.")
}

// transactionIdentity distinguishes a transaction from later ones with the same transactional ID.
func transactionIdentity(t kadm.DescribedTransaction) string {
	return fmt.Sprintf("%d-%d-%d", t.ProducerID, t.ProducerEpoch, t.StartTimestamp)
}

// age returns the time since a Unix time in milliseconds, or -1 if that is unknown.
func age(millis int64) time.Duration {
	if millis < 0 {
		return -1
	}
	return max(0, time.Since(time.UnixMilli(millis)).Truncate(time.Second))
}
