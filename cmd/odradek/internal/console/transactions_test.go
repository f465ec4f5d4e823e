package console

import (
	"errors"
	"regexp"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/odradek/internal/console/web"
	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
)

func TestOnlyTheSelectedTransactionIsAborted(t *testing.T) {
	v := visit(t, nodetest.Start(t, nodetest.Topic("orders", 1)).Addrs())
	v.await("/transactions", "No transactional IDs")
	producer, err := v.session.NewClient(kgo.TransactionalID(".."),
		kgo.TransactionTimeout(10*time.Minute))
	if err != nil {
		t.Fatal(err)
	}
	defer producer.Close()
	if err := errors.Join(producer.BeginTransaction(),
		producer.ProduceSync(t.Context(), &kgo.Record{Topic: "orders"}).FirstErr()); err != nil {
		t.Fatal(err)
	}
	v.await("/transactions?state=Ongoing", ".. Ongoing")
	v.await("/transactions?state=Empty", "No matching")
	v.get("/transactions/missing").expect(404)
	v.await("/hanging-transactions?idle=0s", "No hanging transactions")
	v.get("/hanging-transactions?idle=soon").expect(400, "Invalid idle time")
	v.get("/hanging-transactions?topic=missing").expect(200, "does not exist", "incomplete")
	for offset, status := range map[string]int{"0": 409, "1": 404, "": 400} {
		v.post("/hanging-transactions/abort", "topic", "orders", "partition", "0", "offset", offset,
			"confirm", "orders").expect(status)
	}

	path := web.Path("transactions", "..")
	page := v.await(path, "Ongoing", "orders 0").Body.String()
	identity := regexp.MustCompile(`name="transaction" value="(.*?)"`).FindStringSubmatch(page)[1]
	v.post(path+"/abort", "transaction", "earlier", "confirm", "yes").expect(409)
	v.post(path+"/abort", "transaction", identity).expect(200, "orders:0")
	v.post(path+"/abort", "transaction", identity, "confirm", "yes").expect(303)
	v.await(path, "No open transaction")
	if producer.EndTransaction(t.Context(), kgo.TryCommit) == nil {
		t.Error("the fenced producer committed")
	}
}

func TestTransactionOfAnOfflineCoordinatorIsNotHanging(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	cluster := nodetest.StartCluster(t, nodetest.Topic("ledger", 1),
		nodetest.Setting("transaction.state.log.num.partitions", "1"),
		nodetest.Setting("transaction.state.log.replication.factor", "1"),
		nodetest.Setting("transaction.state.log.min.isr", "1"))
	v := visit(t, cluster.Addrs())
	producer, err := v.session.NewClient(kgo.TransactionalID("settlement"),
		kgo.TransactionTimeout(10*time.Minute))
	if err != nil {
		t.Fatal(err)
	}
	defer producer.Close()
	if err := producer.BeginTransaction(); err != nil {
		t.Fatal(err)
	}
	if err := producer.ProduceSync(t.Context(), &kgo.Record{Topic: "ledger"}).FirstErr(); err != nil {
		t.Fatal(err)
	}
	cluster.Stop(cluster.Leader("__transaction_state", 0))
	v.await("/hanging-transactions?idle=0s&topic=ledger",
		"__transaction_state partition 0 has no leader")
}
