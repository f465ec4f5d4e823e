package console

import (
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin"
	"odradek/cmd/odradek/internal/console/web"
	"odradek/node/nodetest"
)

func TestTopicLifecycle(t *testing.T) {
	t.Parallel()
	v := visit(t, nodetest.Start(t).Addrs())
	v.get("/topics/orders/partitions").expect(http.StatusNotFound, "does not exist")
	v.await("/", "No topics yet", "Active controller Node")
	v.await("/nodes/1?q=log.retention.hours", "Log directory", "168 (7 d) Default")
	v.post("/new/topic", "name", "a b").expect(http.StatusBadRequest, "Cannot create topic a b")
	v.post("/new/topic", "name", "orders", "partitions", "2", "retention.ms", "2d").
		expect(http.StatusSeeOther)
	v.await("/topics", "orders In sync 2 1 0 0 B")
	v.await("/topics?unhealthy=on", "No matching topics")

	const retention = "/topics/orders/settings/retention.ms"
	v.post(retention, "value", "6M").expect(http.StatusBadRequest, "180d for months")
	v.post(retention, "value", "-5").expect(http.StatusBadRequest, "Cannot change retention.ms")
	v.post(retention, "value", "1h").expect(http.StatusOK, "172800000 (2 d) to 3600000 (1 h)")
	v.post(retention, "value", "7").expect(http.StatusForbidden, "means 7 milliseconds")
	v.post("/new/topic", "name", "__transaction_state").expect(http.StatusForbidden, "is internal")
	v.await(retention, "172800000")
	v.post(retention, "value", "30d").expect(http.StatusSeeOther)
	v.await("/topics/orders/settings", "Actions retention.ms", "(30 d) Topic override")
	v.post(retention, "reset", "yes").expect(http.StatusOK, "to 604800000 (7 d)")
	v.post(retention, "reset", "yes", "confirm", "orders").expect(http.StatusSeeOther)
	v.await(retention, "(7 d) Source Default")

	const grow = "/topics/orders/add-partitions"
	v.post(grow, "partitions", "2").expect(http.StatusBadRequest, "above the current 2")
	v.post(grow, "partitions", "3", "confirm", "yes").expect(http.StatusSeeOther)
	v.await("/topics/orders/partitions", "Partitions 3")

	const remove = "/topics/orders/delete"
	v.get(remove+"?confirm=orders").expect(http.StatusOK, "Delete topic orders?")
	v.post(remove, "confirm", "order").expect(http.StatusBadRequest, "does not match")
	v.post(remove, "confirm", "orders", "topic-id", "earlier").expect(http.StatusConflict)
	v.post(remove, "confirm", "orders").expect(http.StatusSeeOther)
	v.await("/topics", "No topics yet")
}

func TestTopicRecordDeletion(t *testing.T) {
	t.Parallel()
	cluster := nodetest.Start(t, nodetest.Topic("logs", 1), nodetest.Topic("empty", 1))
	v := visit(t, cluster.Addrs())
	write := func() {
		err := v.session.Client().ProduceSync(t.Context(),
			&kgo.Record{Topic: "logs"}, &kgo.Record{Topic: "logs"}, &kgo.Record{Topic: "logs"}).FirstErr()
		if err != nil {
			t.Fatal(err)
		}
	}
	write()
	v.await("/topics?sort=-size", "Size ↓ logs In sync 1 1 3")
	const path = "/topics/logs/delete-records"
	v.post(path, "scope", "offset").expect(http.StatusBadRequest, "first offset to keep")
	v.post(path, "scope", "offset", "offset", "4").expect(http.StatusBadRequest, "ends at offset 3")
	v.post(path, "scope", "offset", "offset", "2").expect(http.StatusOK, "offsets 0 to 1")
	v.post(path, "scope", "time", "time", "1969-12-31T23:59:59.999Z").
		expect(http.StatusBadRequest, "No records match")
	v.post(path, "scope", "time", "time", "2200-01-01").expect(http.StatusForbidden, "in the future")
	if page := v.post(path, "scope", "all").Body.String(); !strings.Contains(page, `"0:0:3"`) {
		t.Fatalf("the confirmation lacks the plan: %s", page)
	}
	write() // after the preview, so these records stay
	v.post(path, "scope", "all", "plan", "0:0:3", "confirm", "logs").expect(http.StatusSeeOther)
	v.await("/topics/logs/partitions", "1 1 3 6 3")

	adm := kadm.NewClient(v.session.Client())
	if got, err := admin.OffsetsAtTime(t.Context(), adm, "logs", []int32{0, 1}, 0); err == nil {
		t.Errorf("a failed lookup resolved to %v", got)
	}

	v.router = routes(web.Options{ReadOnly: true}, nil)
	v.get("/new/topic").expect(http.StatusForbidden, "read-only")
	v.post("/topics/logs/delete", "confirm", "logs").expect(http.StatusForbidden, "read-only")
}

func TestTopicListSkipsAHungBroker(t *testing.T) {
	t.Parallel()
	hung, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer hung.Close()
	addrs := append([]string{hung.Addr().String()}, nodetest.Start(t).Addrs()...)
	visit(t, addrs, kgo.RequestTimeoutOverhead(10*time.Minute)).await("/topics", "No topics yet")
}
