package transform

import (
	"errors"

	"odradek/connect"
	"odradek/connect/data"
)

// filterSettings rejects the conditions of Debezium's and Confluent's classes of the same name.
var filterSettings = []connect.Setting{{Name: "condition", Aliases: []string{"filter.condition"},
	Doc: "Expressions are not supported.",
	Unsupported: "expressions are not supported, and without a predicate this Filter drops every " +
		"record; select records with a predicate, or with a row filter in a PostgreSQL publication"}}

func newFilter(connect.Config) (Func, error) {
	return func(*connect.Record, int64) (bool, error) { return false, nil }, nil
}

var tombstoneSettings = []connect.Setting{{Name: "behavior", Default: "warn",
	Values: []string{"warn", "ignore", "fail"},
	Doc:    "Whether a tombstone is dropped with a warning, dropped silently, or an error."}}

func newTombstoneHandler(c connect.Config) (Func, error) {
	outcome := map[string]error{"warn": Warning("dropping tombstones"),
		"fail": errors.New("the record is a tombstone; set behavior=ignore to drop it"),
	}[c.String("behavior")]
	return func(r *connect.Record, _ int64) (bool, error) {
		if r.Value.Data == nil {
			return false, outcome
		}
		return true, nil
	}, nil
}

var dropSettings = []connect.Setting{{Name: "schema.behavior", Default: "nullify",
	Values: []string{"nullify", "retain", "validate", "force_optional"},
	Doc:    "What becomes of the schema when the key or value is replaced with null."}}

func newDrop(c connect.Config) (valueFunc, noteRule, error) {
	behavior := c.String("schema.behavior")
	schema := cached(func(s *data.Schema) (*data.Schema, error) {
		switch {
		case s == nil || behavior == "nullify":
			return nil, nil
		case behavior == "validate" && !s.Optional:
			return nil, errors.New("the schema is not optional; set schema.behavior=force_optional")
		case behavior == "force_optional":
			s = new(*s)
			s.Optional = true
		}
		return s, nil
	})
	return func(v data.Value, _ *connect.Record, _ int64) (data.Value, error) {
		s, err := schema(v.Schema)
		return data.Value{Schema: s}, err
	}, dropNote, nil
}
