package labregistry

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"

	"odradek/schema"
	"odradek/schema/registry"
	"odradek/schema/registry/api"
	"odradek/schema/serde"
	"odradek/sim/apprun"
)

// Registry serves the REST API, and implements apprun.Codec. It is safe for concurrent use, and
// need not be closed.
type Registry struct {
	http.Handler
	schemas *registry.Registry
	serde   *serde.Serde
	remedy  string
}

// New returns an empty registry. The remedy ends the error for an input record that does not fit
// its schema.
func New(remedy string) *Registry {
	schemas := registry.NewMemory()
	return &Registry{
		// No flag adds a host name, so the error for one recommends the address.
		Handler: api.New(api.Options{Registry: schemas, HostsFlag: "the client as 127.0.0.1"}),
		schemas: schemas,
		serde:   serde.New(schemas, serde.Options{}),
		remedy:  remedy,
	}
}

// Register adds a schema to a subject.
func (r *Registry) Register(subject string, d schema.Definition) error {
	if _, err := r.schemas.Register(context.Background(), subject, d, false); err != nil {
		return fmt.Errorf("register a schema in subject %.300q: %w", subject, err)
	}
	return nil
}

// Has reports whether a subject has a schema.
func (r *Registry) Has(subject string) bool {
	_, err := r.schemas.ByVersion(context.Background(), subject, schema.Latest)
	return err == nil
}

// Encode encodes the key and the value with the latest schemas of the subjects TOPIC-key and
// TOPIC-value. Either stays as it is if it is null, already has a schema ID, or has no subject.
func (r *Registry) Encode(topic string, record apprun.Record) (apprun.Record, error) {
	key, err := r.encode(topic, true, record.Key, serde.Header(record.Headers, true))
	if err != nil {
		return record, err
	}
	value, err := r.encode(topic, false, record.Value, serde.Header(record.Headers, false))
	if err != nil {
		return record, err
	}
	record.Key = key
	record.Value = value
	return record, nil
}

func (r *Registry) encode(topic string, isKey bool, data, header []byte) ([]byte, error) {
	if data == nil || serde.GuessID(data, header) != serde.NoID {
		return data, nil
	}
	subject := serde.Subject(topic, isKey)
	entry, err := r.serde.ByVersion(context.Background(), subject, schema.Latest)
	if errors.Is(err, schema.ErrNotFound) {
		return data, nil
	}
	if err != nil {
		return nil, fmt.Errorf("subject %s: %w", subject, err)
	}
	message, err := entry.Schema.Message("")
	if err != nil {
		return nil, fmt.Errorf("subject %s: %w", subject, err)
	}
	encoded, err := entry.Encode(nil, message, data)
	if err == nil {
		return encoded, nil
	}
	// A string needs no quotes, so that a key such as r1 fits the schema "string".
	quoted, _ := json.Marshal(string(data)) // it cannot fail for a string
	if encoded, err := entry.Encode(nil, message, quoted); err == nil {
		return encoded, nil
	}
	return nil, fmt.Errorf("%#.200q does not fit the schema of subject %s: %w; %s",
		data, subject, err, r.remedy)
}

// Decode converts a key and a value that have a schema ID to JSON. A string has no quotes, so that
// it equals the same string without a schema. Data that cannot be decoded stays as it is.
func (r *Registry) Decode(topic string, record apprun.Record) apprun.Record {
	record.Key = r.decode(topic, true, record.Key, serde.Header(record.Headers, true))
	record.Value = r.decode(topic, false, record.Value, serde.Header(record.Headers, false))
	return record
}

func (r *Registry) decode(topic string, isKey bool, data, header []byte) []byte {
	if data == nil {
		return nil
	}
	payload, err := r.serde.Open(context.Background(), serde.Subject(topic, isKey), data, header)
	if err != nil {
		return data
	}
	document, err := payload.AppendJSON(nil)
	if err != nil {
		return data
	}
	var text string
	if document[0] == '"' && json.Unmarshal(document, &text) == nil {
		return []byte(text)
	}
	return document
}
