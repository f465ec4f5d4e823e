package main

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"odradek/dev/testkit/suite"
	"odradek/jepsen/testserver"
)

const pipelinePage = "../../docs/guides/pipeline.md"

// What the bucket has after the page's changes. The page shows the orders.
const (
	archivedCustomers = `{"id":1,"name":"Franz","__deleted":"false","__op":"r"}
`
	archivedOrders = `{"id":1,"customer":1,"item":"spool","price":4.50,"__deleted":"false","__op":"r"}
{"id":2,"customer":1,"item":"thread","price":1.20,"__deleted":"false","__op":"r"}
{"id":3,"customer":1,"item":"needle","price":0.80,"__deleted":"false","__op":"c"}
{"id":1,"customer":1,"item":"spool","price":5.00,"__deleted":"false","__op":"u"}
{"id":2,"customer":null,"item":null,"price":null,"__deleted":"true","__op":"d"}
`
)

// TestPipeline runs the commands and files of the pipeline guide, as TestTutorial does, against
// PostgreSQL and SeaweedFS. It checks the data in both sinks.
func TestPipeline(t *testing.T) {
	u := newTutorial(t)
	database := testserver.Postgres(t)
	store := testserver.S3(t)
	registry := u.address(2)
	u.read(pipelinePage,
		"127.0.0.1:8081", registry,
		"5432", fmt.Sprint(database.Port),
		"your-password", database.Password,
		"127.0.0.1:9000", strings.TrimPrefix(store.Endpoint, "http://"),
		"your-key", store.AccessKey,
		"your-secret", store.SecretKey,
		"my-archive", store.Bucket,
	)
	u.env = append(u.env, "ODRADEK_REGISTRY_URL=http://"+registry, "AWS_EC2_METADATA_DISABLED=true")
	u.export("PGPASSWORD")
	u.export("AWS_ACCESS_KEY_ID")

	serve := u.next("odradek serve") + " --listeners PLAINTEXT://" + u.address(1)
	broker := u.start(serve, "loaded the schemas")
	u.runAll("CREATE DATABASE", "TABLE customers", "TABLE orders", "INTO customers", "INTO orders")

	// A change that precedes the snapshot would not be an event of its own.
	connectors := u.start(u.next("connect run"), "reports: 3 records")
	u.run(u.next("schemas list"), `\A(shop\.public\.\w+-(key|value)\t1\t\d+\tAVRO\t.*\n){4}\z`)
	u.runAll("INSERT", "UPDATE", "DELETE")

	u.awaitOutput(connectors, u.next("psql reports"),
		`-\n +1 \| +1 \| spool +\| +5\.00\n +3 \| +1 \| needle \| +0\.80\n\(2 rows\)`)
	u.awaitOutput(connectors, "psql reports -Atc 'TABLE customers'", `\A1\|Franz\n\z`)
	u.awaitObjects(connectors, store, archivedCustomers+archivedOrders)
	u.runIfInstalled("aws", `\A`+regexp.QuoteMeta(archivedOrders)+`\z`)
	u.runIfInstalled("jq", `\A(\{"op":"r".*\n){2}\{"op":"c".*\n\{"op":"u".*\n\{"op":"d".*\n\z`)

	suite.NoError(t, connectors.Stop(syscall.SIGINT, stepTimeout))
	// The slot is in use until the server has noticed that the source has disconnected.
	u.awaitOutput(broker, u.next("pg_drop_replication_slot"), "")
	u.runAll("DROP PUBLICATION", "DROP SCHEMA")
	u.finish()
}

// export sets the variables of the page's next command, which must contain the text.
func (u *tutorial) export(text string) {
	u.t.Helper()
	u.env = append(u.env, strings.Fields(strings.TrimPrefix(u.next(text), "export "))...)
}

// runAll runs the page's next commands, which must contain the texts.
func (u *tutorial) runAll(texts ...string) {
	u.t.Helper()
	for _, text := range texts {
		u.run(u.next(text), "")
	}
}

// awaitObjects waits until the bucket's objects add up to the text, while the server runs.
func (u *tutorial) awaitObjects(s server, store *testserver.S3Server, want string) {
	u.t.Helper()
	err := s.Await(u.t.Context(), pollInterval, stepTimeout, func(ctx context.Context) error {
		got, err := store.ReadAll(ctx, "topics/")
		if err != nil {
			return err
		}
		if string(got) != want {
			return fmt.Errorf("the bucket has\n%sbut should have\n%s", got, want)
		}
		return nil
	})
	suite.NoError(u.t, err)
}
