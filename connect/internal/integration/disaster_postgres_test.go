package integration

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"odradek/dev/testkit/suite"
	"odradek/jepsen/testserver"
)

func TestPostgresContinuesOnlyIfNoChangeIsLost(t *testing.T) {
	const topic = "db.public.items"
	server := testserver.Postgres(t)
	s := newDisasterSite(t)
	sql := func(statement string) { suite.Must(server.Query(t.Context(), "postgres", statement)) }
	sql("CREATE TABLE items (id int PRIMARY KEY); INSERT INTO items VALUES (1)")
	s.CreateTopic(topic, 1, tieredConfig)
	w := s.worker("connector.class=postgres-source", "topic.prefix=db", "database.dbname=postgres",
		"database.hostname=127.0.0.1", fmt.Sprint("database.port=", server.Port),
		"database.user="+server.User, "database.password="+server.Password,
		"table.include.list=public.items", "heartbeat.interval.ms=100",
		"value.converter.schemas.enable=false")
	s.expectChanges(topic, "r1")

	// Only heartbeats are lost.
	s.freeze(offsetTopic)
	for i := range 3 {
		before := len(s.read(offsetTopic))
		sql(fmt.Sprintf("CREATE TABLE other%d AS SELECT 1", i))
		suite.Await(t, disasterTimeout, "a heartbeat",
			func() bool { return len(s.read(offsetTopic)) > before })
	}
	s.loseDisk()
	s.restore()
	sql("INSERT INTO items VALUES (2)")
	s.expectChanges(topic, "r1 c2")

	s.freeze(topic)
	sql("INSERT INTO items VALUES (3)")
	s.expectChanges(topic, "r1 c2 c3")
	s.loseDisk()
	s.restore()
	sql("INSERT INTO items VALUES (4)")
	w.awaitHalt("odradek connect offsets reset in")
	s.expectChanges(topic, "r1 c2")
	w.reset()
	s.expectChanges(topic, "r1 c2 r1 r2 r3 r4")
}

// expectChanges waits for events, each given as its operation and its row's ID.
func (s *disasterSite) expectChanges(topic, want string) {
	s.Helper()
	s.eventually(func() error {
		var got []string
		for _, r := range s.read(topic) {
			var event struct {
				Op    string
				After struct{ ID int }
			}
			suite.NoError(s, json.Unmarshal(r.Value, &event))
			got = append(got, fmt.Sprint(event.Op, event.After.ID))
		}
		if strings.Join(got, " ") != want {
			return fmt.Errorf("topic %s has %v, want [%s]", topic, got, want)
		}
		return nil
	})
}
