package worker_test

import (
	"context"
	"errors"
	"strings"
	"testing"

	"odradek/connect"
)

func TestStatusHasFailedPartsOnlyOnRequest(t *testing.T) {
	t.Parallel()
	open := func(ctx context.Context, task *connect.Task) (connect.Source, error) {
		task.ReportLoss("file a", errors.New("deleted"))
		task.FailPart("file b", connect.Halt(errors.New("replaced")))
		<-ctx.Done()
		return nil, ctx.Err()
	}
	f := startWorker(t, connect.Plugin{Name: "parts", OpenSource: open})
	f.send(`PUT /connectors/c/config {"connector.class": "parts"}`)
	const fields = `"losses":1,"failed_parts":[{"name":"file b","error":"replaced","halted":true}]`
	complete := func(response string) bool { return strings.Contains(response, fields) }
	for _, path := range []string{"/c/status?", "/c/tasks/0/status?", "?expand=status&"} {
		if got := f.await("GET /connectors"+path+"counters=true", complete); !complete(got) {
			t.Fatal(got)
		}
		got := f.send("GET /connectors" + path)
		if !strings.Contains(got, `"trace":"file b: replaced"`) || strings.Contains(got, "losses") {
			t.Error(got)
		}
	}
}
