package postgres_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"odradek/dev/testkit/suite"
	"odradek/jepsen/testserver"
	"odradek/netio/wait"
)

// These tests check one promise: with default settings, the copy of a database equals its source,
// or a table has stopped with a remedy that works.
//
// Each seed starts a broker and a worker from the binary in $ODRADEK_BIN, and performs random
// operations on a real PostgreSQL. A seed fixes the operations, but not their timing. `make
// connectors` runs the default seeds, and ODRADEK_SEED selects others, such as 7 or 1-200.
//
// copy_tables_test.go changes and compares the tables, copy_site_test.go runs the processes, and
// copy_remedies_test.go lists the stops that are allowed.

const (
	seedsDefault = 16
	steps        = 30
)

// falseAlarms are warnings about things that only a remedy does.
var falseAlarms = regexp.MustCompile("WARN.*was dropped, replaced or truncated.*")

// run is the state of one seed. The source database is the model of the copy.
type run struct {
	*site
	server *testserver.PostgresServer
	random *rand.Rand
	tables []*table

	hasSink bool
	// expired means that retention has removed change events.
	expired bool
	// emptied means that a remedy has truncated a table of the copy.
	emptied bool
	// remedied has the time at which each stop was last remedied.
	remedied map[string]time.Time
}

func TestCopyEqualsSourceOrStops(t *testing.T) {
	if os.Getenv("ODRADEK_BIN") == "" {
		t.Skip("needs ODRADEK_BIN; run make connectors")
	}
	server := testserver.Postgres(t)
	first, last := seeds(t)
	for seed := first; seed <= last; seed++ {
		t.Run(fmt.Sprint("ODRADEK_SEED=", seed), func(t *testing.T) {
			t.Parallel()
			r := &run{server: server, remedied: map[string]time.Time{}}
			r.random = rand.New(rand.NewPCG(seed, 0))
			r.site = startSite(t, server, seed, pick(r, 1, 3))
			r.play()
		})
	}
}

func seeds(t *testing.T) (first, last uint64) {
	text := os.Getenv("ODRADEK_SEED")
	if text == "" {
		return 1, seedsDefault
	}
	n, _ := fmt.Sscanf(text, "%d-%d", &first, &last)
	if n == 1 {
		last = first
	}
	if n == 0 || last < first {
		t.Fatalf("invalid ODRADEK_SEED %q; set a seed such as 7 or a range such as 1-200", text)
	}
	return first, last
}

func (r *run) play() {
	r.source.execute(r.addTable())
	r.addSource()
	sinkStep := pick(r, 0, 0, steps/2, steps-1)
	for step := range steps {
		if step == sinkStep {
			r.addSink()
		}
		if r.random.IntN(4) == 0 {
			r.disturb()
		}
		r.source.execute(r.transaction())
		//tidy:allow sleeping-test it only varies the connectors' lag, and no result depends on it
		time.Sleep(pick(r, 0, 0, pollInterval, 3*pollInterval))
	}
	r.awaitEquality()

	// Equality could be a coincidence of a connector that lags or has silently stalled.
	for _, t := range r.tables {
		r.source.execute(r.insert(t))
	}
	r.awaitEquality()

	log := suite.Must(os.ReadFile(filepath.Join(r.dir, "connect.log")))
	if alarm := falseAlarms.Find(log); alarm != nil && !r.emptied {
		r.Errorf("the worker has logged a false alarm: %s", alarm)
	}
}

// addSource gives only the settings that locate the database. All seeds share the server, whose
// slots need different names.
func (r *run) addSource() {
	r.create("source", fmt.Sprintf(`connector.class=postgres-source topic.prefix=shop
		database.hostname=127.0.0.1 database.port=%d database.user=%s database.password=%s
		database.dbname=%s slot.name=%[4]s`,
		r.server.Port, r.server.User, r.server.Password, r.source.name))
}

// addSink gives only the settings that locate the topics and the database. The others come from the
// remedy of its first stop, which some seeds put off.
func (r *run) addSink() {
	r.create("sink", "connector.class=postgres-sink topics.regex=shop[.].* connection.url="+
		r.server.URL(r.copy.name))
	r.hasSink = true
	if r.random.IntN(4) > 0 {
		r.awaitEquality()
	}
}

// transaction returns one to three random statements.
func (r *run) transaction() string {
	var statements []string
	for range pick(r, 1, 1, 2, 3) {
		if len(r.tables) < 4 && r.random.IntN(20) == 0 {
			statements = append(statements, r.addTable())
			continue
		}
		change := pick(r, r.insert, r.insert, r.insert, r.insert, r.update, r.update, r.update,
			r.delete, r.delete, r.enlarge, r.enlarge, r.changeKey, r.addColumn, r.truncate)
		statements = append(statements, change(pick(r, r.tables...)))
	}
	return strings.Join(statements, "; ")
}

// disturb does something to the connectors or their topics.
func (r *run) disturb() {
	connector := "source"
	if r.hasSink {
		connector = pick(r, "source", "sink")
	}
	switch n := r.random.IntN(20); {
	case n < 4:
		r.odradek("connect restart " + connector)
	case n < 8:
		r.odradek("connect " + pick(r, "stop", "pause") + " " + connector)
	case n < 12:
		r.expired = r.expire()
	case n < 14:
		r.Log("restart the worker")
		suite.NoError(r, r.worker.Stop(syscall.SIGTERM, timeout))
		r.startWorker()
	case n < 15:
		r.Log("kill the worker")
		r.worker.Kill()
		r.startWorker()
	case r.hasSink:
		r.awaitEquality()
	}
}

// awaitEquality resumes the connectors, and follows the remedy of every stop until the copy equals
// the source.
func (r *run) awaitEquality() {
	suite.NoError(r, r.api.Resume(r.Context(), "source"), r.api.Resume(r.Context(), "sink"))
	err := wait.For(r.Context(), 2*pollInterval, timeout, func() error {
		if err := r.remedyStops(); err != nil {
			return err
		}
		return r.compare()
	})
	if err != nil {
		r.Fatalf("%v\nThe worker's log ends with:\n%s", err, r.worker.Log())
	}
	r.Log("the copy equals the source")
}
