package integration

import (
	"encoding/json"
	"fmt"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"odradek/dev/testkit/suite"
	"odradek/netio/wait"
	"odradek/schema/client"
	"odradek/schema/registry/registrytest"
)

// protobufRun returns the arguments that run the PostgreSQL connectors with Protobuf.
func (s *upgradeSite) protobufRun(registry string) []string {
	args := []string{"run"}
	for _, name := range []string{"capture", "replica"} {
		config := s.connectors()[name]
		for _, converter := range []string{"key.converter", "value.converter"} {
			config[converter] = "ProtobufConverter"
			config[converter+".schema.registry.url"] = registry
		}
		if name == "replica" {
			config["topics"] = "db.public.visits"
			config["primary.key.mode"] = "record_key"
			config["insert.mode"] = "upsert"
			config["delete.enabled"] = "true"
		}
		path := filepath.Join(s.dir, name+".json")
		text := suite.Must(json.Marshal(map[string]any{"name": name, "config": config}))
		suite.NoError(s.t, os.WriteFile(path, text, 0o600))
		args = append(args, path)
	}
	return args
}

func (s *upgradeSite) awaitCopy(query, want string) {
	s.t.Helper()
	suite.NoError(s.t, wait.For(s.t.Context(), upgradePollInterval, upgradeTimeout, func() error {
		rows, err := s.postgres.Query(s.t.Context(), "copy", query)
		if got := fmt.Sprint(rows); err != nil || got != want {
			return fmt.Errorf("got %s (%v), want %s", got, err, want)
		}
		return nil
	}))
}

func TestUpgradeContinuesProtobufSubjects(t *testing.T) {
	before := "[[1970-01-02 1970-01-01 00:00:00] [1970-01-03 1970-01-01 00:00:00]]"
	after := "[[1970-01-03 1970-01-01 00:00:00 NULL f 2020-02-02] " +
		"[1970-01-04 1970-01-01 00:00:01 2020-01-01 t 2020-02-02]]"
	switch os.Getenv("RELEASED") {
	case "9c6af99":
		t.Skip("release 0.3 has no converters for a registry")
	case "0ba547a1":
		// The schemas of 0.4 have no annotations, so its sink has created integer columns for times.
		before = "[[1 0] [2 0]]"
		after = "[[2 0 NULL f 2020-02-02] [3 1000 2020-01-01 t 2020-02-02]]"
	}
	s := newUpgradeSite(t)
	server := httptest.NewServer(registrytest.Handler())
	t.Cleanup(server.Close)
	args := s.protobufRun(server.URL)
	s.sql("CREATE TABLE visits (day date PRIMARY KEY, a timestamp(3), b timestamp(3), tags int[])")
	s.sql(`INSERT INTO visits VALUES ('1970-01-02', 'epoch', NULL, '{1}'),
		('1970-01-03', 'epoch', NULL, '{}')`)
	p := s.start(releasedBinary, args...)
	s.awaitCopy("SELECT day, a FROM visits ORDER BY day", before)
	s.stop(p)

	suite.Must(s.postgres.Query(t.Context(), "copy",
		"ALTER TABLE visits ALTER b TYPE timestamp USING NULL"))
	s.start(currentBinary, args...)
	s.sql("DELETE FROM visits WHERE day = '1970-01-02'")
	s.sql("ALTER TABLE visits ADD added date DEFAULT '2020-02-02'")
	s.sql("INSERT INTO visits VALUES ('1970-01-04', '1970-01-01 00:00:01', '2020-01-01', NULL)")
	s.awaitCopy("SELECT day, a, b::date, tags IS NULL, added FROM visits ORDER BY day", after)
	registry := suite.Must(client.New(client.Config{URLs: server.URL}))
	versions := suite.Must(registry.Versions(t.Context(), "db.public.visits-key", true))
	if len(versions) != 1 {
		t.Errorf("the keys have the versions %v", versions)
	}
}
