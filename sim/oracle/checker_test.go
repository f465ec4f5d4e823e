package oracle_test

import (
	"slices"
	"testing"

	"odradek/dev/testkit/suite"
	"odradek/sim/oracle"
)

// judged lists the scripts that the model covers. TestResponsesMatchKafka shows that the broker
// responds to them as Apache Kafka does, so a mismatch here is a bug in the model.
var judged = slices.Concat(judgedRecords, judgedGroups, judgedTopics, judgedTransactions)

var judgedTransactions = []string{"transactions", "transactionsold", "transactionids",
	"transactionoffsets", "transactionmembers", "writetxnmarkers"}

// judgedTopics lists the scripts about topics, configs and the cluster.
var judgedTopics = []string{"createtopics", "deletetopics", "createpartitions", "metadata",
	"alterconfigs", "incrementalalterconfigs", "describeconfigs", "describecluster",
	"describetopicpartitions", "describelogdirs", "alterreplicalogdirs", "listconfigresources",
	"electleaders", "alterreassignments", "reassignments", "quorum", "lists", "apiversions",
	"updatefeatures", "unregisterbroker", "acls", "delegationtokens", "clientquotas",
	"scramcredentials", "describetransactions", "unregistercontroller"}

var judgedRecords = []string{"compression", "deleterecords", "fetch", "listoffsets",
	"offsetforleaderepoch", "produce", "producers", "records", "recordsizes", "segments"}

var judgedGroups = []string{"findcoordinator", "offsetcommit", "offsetfetch", "offsetdelete",
	"deletegroups", "listgroups", "describegroups", "joingroup", "syncgroup", "heartbeat",
	"leavegroup", "staticmembers", "rebalance", "rebalancetimes", "cooperative",
	"consumergroupheartbeat", "consumergroupdescribe", "consumerassignors", "consumerrebalance",
	"consumerstatic", "consumerregex", "groupconfigs"}

func TestModelAcceptsKafkaResponses(t *testing.T) {
	suite.LongOnly(t)
	err := oracle.PlayJudged(1, 2, judged, func(err error) { t.Error(err) })
	if err != nil {
		t.Fatal(err)
	}
	// A fetch session belongs to the shard of its connection. This script shares a session between
	// connections, so it needs a single shard.
	err = oracle.PlayJudged(1, 1, []string{"sessions"}, func(err error) { t.Error(err) })
	if err != nil {
		t.Fatal(err)
	}
}
