package integration

import (
	"fmt"
	"testing"

	"odradek/dev/testkit/suite"
	"odradek/jepsen/testserver"
)

func TestTruncateHasAKeyOnlyInACompactedTopic(t *testing.T) {
	server := testserver.Postgres(t)
	s := newDisasterSite(t)
	sql := func(statement string) { suite.Must(server.Query(t.Context(), "postgres", statement)) }
	sql("CREATE TABLE compact (id int PRIMARY KEY); CREATE TABLE plain (id int PRIMARY KEY)")
	sql("INSERT INTO compact VALUES (1); INSERT INTO plain VALUES (1)")
	s.worker("connector.class=postgres-source", "topic.prefix=db", "database.dbname=postgres",
		"database.hostname=127.0.0.1", fmt.Sprint("database.port=", server.Port),
		"database.user="+server.User, "database.password="+server.Password,
		"value.converter.schemas.enable=false", "topic.creation.groups=c",
		"topic.creation.c.include=.*compact", "topic.creation.c.cleanup.policy=compact")
	s.expectChanges("db.public.plain", "r1")
	sql("TRUNCATE compact, plain; INSERT INTO compact VALUES (2); INSERT INTO plain VALUES (2)")
	for topic, hasKey := range map[string]bool{"db.public.compact": true, "db.public.plain": false} {
		s.expectChanges(topic, "r1 t0 c2")
		if key := s.read(topic)[1].Key; (key != nil) != hasKey || len(key) > 0 {
			t.Errorf("%s: the key is %#v", topic, key)
		}
	}
}
