package console

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"odradek/client/connectapi"
	"odradek/cmd/odradek/internal/console/web"
	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
)

// clearTextWorker responds like a Java worker, which does not mask secrets. The channel receives
// every request other than GET.
func clearTextWorker(t *testing.T) (*connectapi.Client, chan string) {
	responses := map[string]string{
		"/connectors":           `{"db": {"info": {"config": {"pin": "s3cret"}}}}`,
		"/connectors/db/config": `{"name": "db", "connector.class": "C", "host": "a", "pin": "s3cret"}`,
		"/connectors/db/status": `{"connector": {"state": "RUNNING"},
			"tasks": [{"id": 0, "state": "FAILED", "trace": "wrong PIN s3cret\n\tat C.start"},
			{"id": 1, "state": "FAILED", "trace": "topic a: gap", "records": 1, "losses": 77,
				"failed_parts": [{"name": "topic a", "error": "gap", "halted": true}]}]}`,
		"/connectors/db/offsets": `{"offsets": [{"partition": {"url": "x://u:s3cret@a"},
			"offset": {"lsn": 9007199254740993}}]}`,
		"/connector-plugins/C/config": `[{"name": "pin", "type": "PASSWORD"}]`,
	}
	changes := make(chan string, 100)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, password, _ := r.BasicAuth(); password != "right" {
			w.WriteHeader(http.StatusUnauthorized)
		}
		if body, _ := io.ReadAll(r.Body); r.Method != http.MethodGet {
			changes <- fmt.Sprintf("%s %s %s", r.Method, r.URL.Path, body)
		}
		fmt.Fprint(w, cmp.Or(responses[r.URL.Path], "{}"))
	}))
	t.Cleanup(server.Close)
	return &connectapi.Client{URL: server.URL, User: "console", Password: "right"}, changes
}

func (v *visitor) withWorker(worker *connectapi.Client) *visitor {
	v.router = web.NewRouter(web.Options{Timeout: time.Minute})
	registerConnectors(v.router, worker)
	return v
}

func TestConnectorShowsFailedPartsAndLosses(t *testing.T) {
	worker, _ := clearTextWorker(t)
	v := visit(t, nodetest.Start(t).Addrs()).withWorker(worker)
	v.get("/connectors/db").expect(200, "Task 1 failed in part", "topic a (halted): gap", "77")
}

func TestConnectorSecretsStayHidden(t *testing.T) {
	worker, changes := clearTextWorker(t)
	v := visit(t, nodetest.Start(t).Addrs()).withWorker(worker)
	for path, want := range map[string]string{"": "db", "/db": "wrong PIN [hidden]",
		"/db/settings": "pin [hidden]", "/db/edit": `"[hidden]"`, "/db/offsets": "9007199254740993",
	} {
		r := v.get("/connectors"+path).expect(200, want)
		if strings.Contains(r.Body.String(), "s3cret") {
			t.Errorf("%s shows the secret", path)
		}
	}
	const form = "/connectors/db/edit"
	revision := regexp.MustCompile(`[0-9a-f]{64}`).FindString(v.get(form).Body.String())
	save := func(revision, line string) response {
		return v.post(form, "revision", revision,
			"definition", "name=db\r\nconnector.class=C\r\nhost=a\r\npin=[hidden]\r\n"+line)
	}
	save(revision, "host=b").expect(400, "Enter this secret again", "host=b")
	save(revision, "name=other").expect(400, "cannot be renamed")
	save("old", "").expect(409, "have changed")
	v.post("/new/connector", "definition", "name=x\nconnector.class=C\npin=[hidden]").expect(400)
	v.post("/connectors/db/delete").expect(200, "Delete connector db?")
	v.post("/connectors/db/reset").expect(200, "Reset the offsets of db?")
	if len(changes) > 0 {
		t.Fatalf("the worker received %s", <-changes)
	}
	save(revision, "tasks.max=2").expect(303)
	<-changes // skip the validation request
	if got := <-changes; !strings.Contains(got, `"pin":"s3cret","tasks.max":"2"`) {
		t.Errorf("the worker received %s", got)
	}
	worker.Password = "wrong"
	v.get("/connectors").expect(502, "The worker rejected the console")
	v.withWorker(nil).get("/connectors").expect(200, "--connect-url")
}

func TestConnectorsNeedClusterACLs(t *testing.T) {
	suite.LongOnly(t)
	const jaas = "org.apache.kafka.common.security.plain.PlainLoginModule required " +
		`user_root="p" user_ann="p";`
	cluster := nodetest.Start(t, nodetest.SecurityProtocol("SASL_PLAINTEXT"),
		nodetest.Setting("sasl.enabled.mechanisms", "PLAIN"),
		nodetest.Setting("listener.name.sasl_plaintext.plain.sasl.jaas.config", jaas),
		nodetest.Setting("authorizer.class.name",
			"org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
		nodetest.Setting("super.users", "User:root;User:ANONYMOUS"))
	as := func(user string) *visitor {
		return visit(t, cluster.Addrs(), kgo.SASL(plain.Auth{User: user, Pass: "p"}.AsMechanism()))
	}
	worker, changes := clearTextWorker(t)
	root, ann := kadm.NewClient(as("root").session.Client()), as("ann").withWorker(worker)
	allow := func(operations ...kadm.ACLOperation) {
		acls := kadm.NewACLs().Allow("User:ann").Clusters().Operations(operations...).
			ResourcePatternType(kadm.ACLPatternLiteral)
		if _, err := root.CreateACLs(t.Context(), acls); err != nil {
			t.Fatal(err)
		}
	}
	ann.get("/connectors").expect(403)
	allow(kadm.OpDescribe)
	for _, path := range []string{"", "/db", "/db/settings", "/db/offsets", "/db/edit"} {
		ann.get("/connectors"+path).expect(403, "DescribeConfigs")
	}
	allow(kadm.OpDescribeConfigs)
	ann.await("/connectors/db", "1 failed")
	for _, verb := range []string{"edit", "pause", "resume", "stop", "restart", "reset", "delete"} {
		ann.post("/connectors/db/"+verb, "confirm", "yes").expect(403)
	}
	if ann.post("/new/connector").expect(403); len(changes) > 0 {
		t.Fatalf("the worker received %s", <-changes)
	}
	allow(kadm.OpAlter)
	ann.await("/connectors", "New connector")
	ann.post("/connectors/db/pause").expect(303)
}
