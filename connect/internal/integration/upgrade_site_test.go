package integration

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/testkit/suite"
	"odradek/jepsen/testserver"
	"odradek/netio/wait"
	"odradek/node/nodetest"
)

// upgradeSite has the systems between which the connectors copy the numbers 1, 2, 3 and so on. No
// target has a key, so a repeated record is visible.
type upgradeSite struct {
	t             *testing.T
	dir           string
	local, remote *nodetest.Cluster
	admin         *kadm.Client // of local
	producer      *kgo.Client  // to remote
	postgres      *testserver.PostgresServer
	s3            *testserver.S3Server
	log           *os.File
	endpoint      *httptest.Server
	written       []string

	mutex    sync.Mutex
	keys     map[string]bool // the idempotency keys that endpoint has seen
	requests []byte
}

func newUpgradeSite(t *testing.T) *upgradeSite {
	if releasedBinary == "" || currentBinary == "" {
		t.Skip("needs RELEASED_BIN and ODRADEK_BIN; run make upgrade")
	}
	t.Parallel()
	s := &upgradeSite{t: t, dir: t.TempDir(), postgres: testserver.Postgres(t), s3: testserver.S3(t),
		local:  nodetest.Start(t, nodetest.Topic("lines", 1)),
		remote: nodetest.Start(t, nodetest.Topic("events", 1)), keys: map[string]bool{}}
	s.admin, s.producer = kadm.NewClient(s.client(s.local)), s.client(s.remote)
	s.endpoint = httptest.NewServer(http.HandlerFunc(s.serve))
	t.Cleanup(s.endpoint.Close)
	var err error
	s.log, err = os.Create(filepath.Join(s.dir, "app.log"))
	suite.NoError(s.t, err)
	t.Cleanup(func() { s.log.Close() })
	s.sql("CREATE DATABASE copy")
	s.sql("CREATE TABLE numbers (n int PRIMARY KEY, card text DEFAULT 'SECRET')")
	return s
}

func (s *upgradeSite) client(cluster *nodetest.Cluster) *kgo.Client {
	client, err := kgo.NewClient(kgo.SeedBrokers(cluster.Addrs()...))
	suite.NoError(s.t, err)
	s.t.Cleanup(client.Close)
	return client
}

func (s *upgradeSite) sql(statement string) {
	_, err := s.postgres.Query(s.t.Context(), "postgres", statement)
	suite.NoError(s.t, err)
}

func (s *upgradeSite) serve(_ http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if key := r.Header.Get("Idempotency-Key"); err == nil && !s.keys[key] {
		s.keys[key], s.requests = true, fmt.Appendf(s.requests, "%s\n", body)
	}
}

func (s *upgradeSite) connectors() map[string]map[string]string {
	return map[string]map[string]string{
		"capture": {"connector.class": "postgres-source", "topic.prefix": "db",
			"database.hostname": "127.0.0.1", "database.port": fmt.Sprint(s.postgres.Port),
			"database.user": s.postgres.User, "database.password": s.postgres.Password,
			"database.dbname": "postgres", "column.exclude.list": "public.numbers.card"},
		"replica": {"connector.class": "postgres-sink", "topics": "db.public.numbers",
			"connection.url": s.postgres.URL("copy"), "collection.name.format": "${source.table}",
			"schema.evolution": "basic", "insert.mode": "insert"},
		"tail": {"connector.class": "file-source", "file": s.log.Name(), "topic": "lines"},
		"hook": {"connector.class": "http-sink", "topics": "lines", "http.api.url": s.endpoint.URL},
		"archive": {"connector.class": "s3-sink", "topics": "lines", "store.url": s.s3.Endpoint,
			"s3.bucket.name": s.s3.Bucket, "aws.access.key.id": s.s3.AccessKey,
			"aws.secret.access.key": s.s3.SecretKey, "rotate.schedule.interval.ms": "1000",
			"value.converter.schemas.enable": "false"},
		"mirror": {"connector.class": "MirrorSourceConnector", "topics": "events",
			"source.cluster.bootstrap.servers": s.remote.Addr(1)},
		"groups": {"connector.class": "MirrorCheckpointConnector", "sync.group.offsets.enabled": "true",
			"source.cluster.bootstrap.servers": s.remote.Addr(1), "refresh.groups.interval.seconds": "1",
			"sync.group.offsets.interval.seconds": "1"},
		"dump": {"connector.class": "file-sink", "topics": "source.events",
			"file": filepath.Join(s.dir, "events.txt")},
	}
}

// write adds the next numbers to every source, and moves a group to the end of the remote topic.
func (s *upgradeSite) write() {
	const count = 200
	var records []*kgo.Record
	for range count {
		n := fmt.Sprint(len(s.written) + 1)
		s.written = append(s.written, n)
		records = append(records, &kgo.Record{Topic: "events", Value: []byte(n)})
		_, err := fmt.Fprintln(s.log, n)
		suite.NoError(s.t, err)
	}
	last := len(s.written)
	s.sql(fmt.Sprintf("INSERT INTO numbers SELECT generate_series(%d, %d)", last-count+1, last))
	suite.NoError(s.t, s.producer.ProduceSync(s.t.Context(), records...).FirstErr())
	var offsets kadm.Offsets
	offsets.AddOffset("events", 0, int64(last), -1)
	suite.NoError(s.t, kadm.NewClient(s.producer).CommitAllOffsets(s.t.Context(), "readers", offsets))
}

// verify waits until every target has each number once, and the group has been translated.
func (s *upgradeSite) verify() {
	s.t.Helper()
	ctx := s.t.Context()
	suite.NoError(s.t, wait.For(ctx, upgradePollInterval, upgradeTimeout, func() error {
		rows, tableErr := s.postgres.Query(ctx, "copy",
			"SELECT n FROM numbers WHERE numbers::text !~ 'SECRET' ORDER BY n")
		var table []byte
		for _, row := range rows {
			table = fmt.Appendln(table, row[0])
		}
		file, fileErr := os.ReadFile(filepath.Join(s.dir, "events.txt"))
		objects, bucketErr := s.s3.ReadAll(ctx, "topics/")
		offsets, groupErr := s.admin.FetchOffsets(ctx, "readers")
		const lagMax = 100 // the default of offset.lag.max
		ends, endErr := s.admin.ListEndOffsets(ctx, "source.events")
		at, end := offsets["source.events"][0].At, ends["source.events"][0].Offset
		if at < int64(len(s.written)-lagMax) || at > end {
			groupErr = errors.Join(groupErr, endErr, fmt.Errorf("the translated offset is %d", at))
		}
		s.mutex.Lock()
		defer s.mutex.Unlock()
		return errors.Join(tableErr, fileErr, bucketErr, groupErr, s.compare("table", table),
			s.compare("file", file), s.compare("bucket", objects), s.compare("endpoint", s.requests))
	}))
}

func (s *upgradeSite) compare(target string, text []byte) error {
	if string(text) == strings.Join(s.written, "\n")+"\n" {
		return nil
	}
	return fmt.Errorf("the %s has %d lines that are not the numbers from 1 to %d",
		target, strings.Count(string(text), "\n"), len(s.written))
}
