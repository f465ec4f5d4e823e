package postgres_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/connectapi"
	"odradek/dev/testkit/suite"
	"odradek/jepsen/process"
	"odradek/jepsen/testserver"
	"odradek/netio/loopback"
	"odradek/netio/wait"
)

const (
	timeout      = 60 * time.Second
	pollInterval = 100 * time.Millisecond
)

// site is a broker, a worker and two databases.
type site struct {
	*testing.T
	dir          string
	source, copy *database
	bootstrap    string
	listener     string // of the worker
	worker       *process.Process
	api          connectapi.Client
	admin        *kadm.Client
}

func startSite(t *testing.T, server *testserver.PostgresServer, seed uint64, partitions int) *site {
	s := &site{
		T:         t,
		dir:       t.ArtifactDir(),
		source:    createDatabase(t, server, fmt.Sprint("source", seed)),
		copy:      createDatabase(t, server, fmt.Sprint("copy", seed)),
		bootstrap: loopback.MustFreeAddress(t),
		listener:  loopback.MustFreeAddress(t),
	}
	s.api.URL = "http://" + s.listener

	// Apart from the partitions, these settings only save time.
	broker := s.start("serve", "--shards=1", "--log.dirs="+t.TempDir(),
		"--listeners=PLAINTEXT://"+s.bootstrap, fmt.Sprint("--num.partitions=", partitions),
		"--group.initial.rebalance.delay.ms=0", "--log.retention.check.interval.ms=100")
	client := suite.Must(kgo.NewClient(
		kgo.SeedBrokers(s.bootstrap), kgo.MetadataMinAge(pollInterval)))
	t.Cleanup(client.Close)
	s.admin = kadm.NewClient(client)
	suite.NoError(t, broker.Await(t.Context(), pollInterval, timeout, client.Ping))

	s.startWorker()
	return s
}

func (s *site) command(ctx context.Context, args ...string) *exec.Cmd {
	command := exec.CommandContext(ctx, os.Getenv("ODRADEK_BIN"), args...)
	command.Env = []string{
		"HOME=" + s.dir, "ODRADEK_BOOTSTRAP=" + s.bootstrap, "ODRADEK_CONNECT_URL=" + s.api.URL}
	return command
}

func (s *site) start(args ...string) *process.Process {
	options := process.Options{LogPath: filepath.Join(s.dir, args[0]+".log")}
	p, err := process.Start(s.command(context.Background(), args...), options)
	suite.NoError(s, err)
	s.Cleanup(p.Kill)
	return p
}

func (s *site) startWorker() {
	s.worker = s.start("connect", "worker", "--listen="+s.listener)
	suite.NoError(s, s.worker.Await(s.Context(), pollInterval, timeout,
		func(ctx context.Context) error {
			_, err := s.api.Connectors(ctx)
			return err
		}))
}

// odradek runs a command line whose arguments have no spaces.
func (s *site) odradek(line string) {
	s.Helper()
	s.Log("odradek", line)
	ctx, cancel := context.WithTimeout(s.Context(), timeout)
	defer cancel()
	if output, err := s.command(ctx, strings.Fields(line)...).CombinedOutput(); err != nil {
		s.Fatalf("%v: %s", err, output)
	}
}

// create adds a connector. Its settings have the form "a=1 b=2".
func (s *site) create(name, settings string) {
	s.Log("create", name, settings)
	request := connectapi.CreateRequest{Name: name, Config: connectapi.Config{}}
	addSettings(request.Config, settings)
	suite.NoError(s, s.api.Create(s.Context(), request))
}

// configure adds settings to a connector.
func (s *site) configure(name, settings string) {
	s.Log("configure", name, settings)
	config := suite.Must(s.api.Config(s.Context(), name))
	addSettings(config, settings)
	suite.NoError(s, s.api.Put(s.Context(), name, config))
}

func addSettings(config connectapi.Config, settings string) {
	for setting := range strings.FieldsSeq(settings) {
		key, value, _ := strings.Cut(setting, "=")
		config[key] = value
	}
}

// expire stands for a week that passes. It shortens the brokers' default retention for a moment,
// and reports whether the topics of the tables have lost records so far.
func (s *site) expire() bool {
	before := s.expiredRecords()
	s.odradek("configs alter brokers log.retention.ms=1 --force --yes")
	// The topics may be empty, or an open transaction may keep their records.
	_ = wait.For(s.Context(), pollInterval, time.Second, func() error {
		if s.expiredRecords() == before {
			return errors.New("no record has expired")
		}
		return nil
	})
	s.odradek("configs alter brokers --unset log.retention.ms --yes")
	return s.expiredRecords() > 0
}

func (s *site) expiredRecords() (count int64) {
	suite.Must(s.admin.ListStartOffsets(s.Context())).Each(func(start kadm.ListedOffset) {
		if strings.HasPrefix(start.Topic, "shop.") {
			count += max(start.Offset, 0)
		}
	})
	return count
}

type database struct {
	t    *testing.T
	name string
	conn *pgx.Conn
}

func createDatabase(t *testing.T, server *testserver.PostgresServer, name string) *database {
	suite.Must(server.Query(t.Context(), "postgres", "CREATE DATABASE "+name))
	config := suite.Must(pgx.ParseConfig(server.URL(name)))
	// A cached statement would fail after its table has changed.
	config.DefaultQueryExecMode = pgx.QueryExecModeSimpleProtocol
	db := &database{t: t, name: name, conn: suite.Must(pgx.ConnectConfig(t.Context(), config))}
	suite.Must(db.conn.Exec(t.Context(), userTypes))
	t.Cleanup(func() {
		ctx := context.Background()
		db.conn.Close(ctx)
		// This also drops the replication slot, once the server has noticed the worker's exit.
		suite.Eventually(t, timeout, func() error {
			_, err := server.Query(ctx, "postgres", fmt.Sprintf("DROP DATABASE %s (FORCE)", name))
			return err
		})
	})
	return db
}

// execute runs statements in one transaction.
func (db *database) execute(statements string) {
	db.t.Helper()
	db.t.Logf("%s: %s", db.name, statements)
	_, err := db.conn.Exec(db.t.Context(), statements)
	suite.NoError(db.t, err)
}

// query returns the only column of a result.
func (db *database) query(statement string) []string {
	rows, _ := db.conn.Query(db.t.Context(), statement) // the rows have the error
	values, err := pgx.AppendRows([]string(nil), rows, pgx.RowTo[string])
	suite.NoError(db.t, err)
	return values
}
