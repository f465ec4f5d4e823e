package console

import (
	"fmt"
	"html"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/odradek/internal/console/web"
	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
)

// recordsTopic is a visitor with a topic of three partitions.
type recordsTopic struct {
	*visitor
	name, path string
	producer   *kgo.Client
}

func TestRecords(t *testing.T) {
	cluster := nodetest.Start(t, nodetest.Setting("transaction.state.log.num.partitions", "1"))
	for name, test := range map[string]func(*recordsTopic){
		"paging": (*recordsTopic).paging, "transactions": (*recordsTopic).transactions,
		"tail": (*recordsTopic).tail, "produce": (*recordsTopic).produceAndExport,
		"interrupted": (*recordsTopic).interruptedExport, "invalid": (*recordsTopic).invalidInput,
	} {
		cluster.CreateTopic(name, 3)
		t.Run(name, func(t *testing.T) {
			v := &recordsTopic{visitor: visit(t, cluster.Addrs()), name: name, path: "/topics/" + name}
			v.await(v.path, "Nothing has been produced")
			v.newProducer()
			test(v)
		})
	}
}

func (v *recordsTopic) paging() {
	var want []string
	var records []*kgo.Record
	base := time.Now().UnixMilli() - 1000
	for i := range 120 {
		want = append(want, fmt.Sprintf("value-%d", i))
		records = append(records, &kgo.Record{Partition: int32(i % 3), Value: []byte(want[i]),
			Timestamp: time.UnixMilli(base + int64(i))})
	}
	suite.NoError(v.t, v.producer.ProduceSync(v.t.Context(), records...).FirstErr())
	v.lists(v.path+"?from=oldest", want...)
	v.lists(fmt.Sprintf("%s?time=%d", v.path, base+7), want[7:]...)
	v.lists(v.path + "?time=2999-01-01")
	v.lists(v.path+"?partition=1&offset=38", "value-115", "value-118")
	slices.Reverse(want)
	v.lists(v.path, want...)
	second := v.get(v.link(v.get(v.path), `rel="next" href`))
	v.lists(v.link(second, `rel="prev" href`), want...)
	v.lists(v.path+"?q=VALUE-99", "value-99")
	v.lists(v.path + "?q=value&in=key")
	v.deleteBefore(39)
	v.lists(v.path+"?partition=0", "value-117")
	v.get(v.path+"?partition=0&offset=3").expect(200, "Offset 3 has been deleted", "value-117")
}

func (v *recordsTopic) transactions() {
	v.newProducer(kgo.TransactionalID("t"), kgo.TransactionTimeout(10*time.Minute))
	for i, end := range []kgo.TransactionEndTry{kgo.TryAbort, kgo.TryCommit, kgo.TryAbort} {
		suite.NoError(v.t, v.producer.BeginTransaction())
		v.write(fmt.Sprintf("value-%d", i))
		suite.NoError(v.t, v.producer.EndTransaction(v.t.Context(), end))
	}
	suite.NoError(v.t, v.producer.BeginTransaction())
	v.write("value-3")
	v.await(v.path, "Open transactions hide the last 1 offset")
	v.lists(v.path, "value-1")
	v.lists(v.path+"?isolation=uncommitted", "value-3", "value-2", "value-1", "value-0")
	for offset, state := range map[int]string{0: "Aborted", 2: "Committed", 6: "Not yet stable"} {
		v.get(fmt.Sprint(v.path, "/records/0/", offset)).expect(200, state)
	}
	v.get(v.path+"/records/0/1").expect(404, "transaction marker")
}

func (v *recordsTopic) tail() {
	poll := v.link(v.get(v.path), "data-tail")
	v.write(make([]string, 130)...)
	poll = v.link(v.get(poll).expect(200, "100 records", "Skipped 30 offsets"), "data-tail")
	v.get(poll).expect(200, " 0 records")
	v.write("value-1", "value-2")
	v.lists(poll, "value-2", "value-1")
}

func (v *recordsTopic) produceAndExport() {
	form := v.path + "/produce"
	result := v.post(form, "partition", "2", "key", "ff 00", "key-encoding", "hex", "value", "=a\r\nb",
		"header-name", "h", "header-value", "", "header-encoding", "null").expect(303)
	record := result.Header().Get("Location")
	v.get(record+"?key=int").expect(200, "Partition 2, offset 0", "-256", "h null")
	if got := v.get(record + "/value").Body.String(); got != "=a\nb" {
		v.t.Errorf("downloaded %q", got)
	}
	v.post(form, "key", "k", "value-encoding", "null").expect(200, "Produce a tombstone?")
	v.post(form, "value", "kept", "value-encoding", "json").expect(400, "Invalid value", "kept")
	v.post(form, "partition", "3").expect(404, "no partition 3")
	v.post(form, "value", strings.Repeat("x", 2<<20)).expect(400, "MESSAGE_TOO_LARGE")
	v.get(v.path).expect(200, "1 record,")
	v.get(v.path+"/export").expect(200,
		`"key":null,"keyBase64":"/wA=","value":"=a\nb","headers":[{"name":"h","value":null}],`+
			`"partitionCount":`)
	v.get(v.path+"/export?format=csv").expect(200, `"/wA=",base64,"'=a b",text`)
}

// hookedDownload calls a function before each write.
type hookedDownload struct {
	*httptest.ResponseRecorder
	hook func()
}

func (w hookedDownload) Write(data []byte) (int, error) {
	w.hook()
	return w.ResponseRecorder.Write(data)
}

func (v *recordsTopic) interruptedExport() {
	v.newProducer(kgo.ProducerBatchCompression(kgo.NoCompression()))
	v.write(slices.Repeat([]string{strings.Repeat("x", 900_000)}, 6)...)
	w := hookedDownload{httptest.NewRecorder(), sync.OnceFunc(func() { v.deleteBefore(6) })}
	defer func() {
		if recover() != http.ErrAbortHandler || !strings.Contains(w.Body.String(), "\nEXPORT INCOMP") {
			v.t.Error("the export looks complete")
		}
	}()
	ctx := web.WithSession(v.t.Context(), v.session)
	v.router.ServeHTTP(w, httptest.NewRequestWithContext(ctx, "GET", v.path+"/export", nil))
}

func (v *recordsTopic) invalidInput() {
	for _, suffix := range []string{"?partition=x", "?offset=-1", "?time=soon", "?before=x", "?key=x",
		"/export?format=x", "/records/-1/0"} {
		v.get(v.path + suffix).expect(400)
	}
	for _, suffix := range []string{"-missing", "-missing/produce", "-missing/export", "?partition=3",
		"/records/0/9223372036854775807"} {
		v.get(v.path + suffix).expect(404)
	}
}

func (v *recordsTopic) newProducer(options ...kgo.Opt) {
	client, err := v.session.NewClient(append(options, kgo.DefaultProduceTopic(v.name),
		kgo.RecordPartitioner(kgo.ManualPartitioner()))...)
	suite.NoError(v.t, err)
	v.t.Cleanup(client.Close)
	v.producer = client
}

func (v *recordsTopic) write(values ...string) {
	var records []*kgo.Record
	for _, value := range values {
		records = append(records, kgo.StringRecord(value))
	}
	suite.NoError(v.t, v.producer.ProduceSync(v.t.Context(), records...).FirstErr())
}

func (v *recordsTopic) deleteBefore(offset int64) {
	var offsets kadm.Offsets
	offsets.AddOffset(v.name, 0, offset, -1)
	results, err := kadm.NewClient(v.producer).DeleteRecords(v.t.Context(), offsets)
	suite.NoError(v.t, err)
	suite.NoError(v.t, results.Error())
}

// link returns the value of the first attribute="value" in the page's HTML, or "". attribute may
// include preceding markup, as in `rel="next" href`.
func (v *recordsTopic) link(page response, attribute string) string {
	_, rest, _ := strings.Cut(page.Body.String(), attribute+`="`)
	value, _, _ := strings.Cut(rest, `"`)
	return html.UnescapeString(value)
}

// lists checks the values on a page and on all following pages.
func (v *recordsTopic) lists(target string, want ...string) {
	v.t.Helper()
	var got []string
	for next := target; next != ""; {
		page := v.get(next).expect(200)
		got = append(got, regexp.MustCompile(`value-\d+`).FindAllString(page.text(), -1)...)
		next = v.link(page, `rel="next" href`)
	}
	if !slices.Equal(got, want) {
		v.t.Errorf("%s lists %v, want %v", target, got, want)
	}
}
