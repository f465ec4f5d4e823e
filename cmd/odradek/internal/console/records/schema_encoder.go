package records

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"slices"
	"strconv"
	"sync"

	"odradek/client/admin"
	"odradek/cmd/odradek/internal/console/web"
	"odradek/schema"
	"odradek/schema/serde"
)

// schemaEncoding is the encoding of an input that is JSON to be encoded with a schema.
const schemaEncoding = "schema"

// schemaChoice selects the schema of a key or value. Empty fields select the topic's subject, its
// latest version, the first message and the order of fields that the topic's keys have.
type schemaChoice struct{ Subject, Version, Message, Order string }

// suggestSchemas selects the schema encoding for each part that has a subject, because consumers of
// such a topic fail on plain text. It adds a warning if that is unknown.
func (b *browser) suggestSchemas(r *web.Request, d *draft) {
	connection, err := web.ConnectRegistry(r, b.registry)
	if d.Warning = err; connection == nil || err != nil {
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), r.Timeout()/4)
	defer cancel()
	var lookups sync.WaitGroup
	var failures [2]error
	for i, in := range []*input{&d.Key, &d.Value} {
		lookups.Go(func() {
			_, err := connection.ByVersion(ctx, serde.Subject(r.Name("topic"), in == &d.Key),
				schema.Latest)
			if err == nil {
				in.Encoding = schemaEncoding
			} else if !errors.Is(err, schema.ErrNotFound) {
				failures[i] = err
			}
		})
	}
	lookups.Wait()
	d.Warning = web.WrapRegistry("find the topic's schemas", cmp.Or(failures[:]...))
}

// encodeSchemas returns d with each input that has the schema encoding replaced by its bytes.
func (b *browser) encodeSchemas(r *web.Request, d draft) (draft, error) {
	for _, part := range []struct {
		name, header string
		in           *input
	}{{"key", serde.KeyHeader, &d.Key}, {"value", serde.ValueHeader, &d.Value}} {
		switch {
		case part.in.Encoding != schemaEncoding:
		case part.name == "key" && part.in.Text == "":
			*part.in = input{Encoding: "null"}
		case slices.ContainsFunc(d.Headers, func(h input) bool { return h.Name == part.header }):
			return d, web.Invalid("Remove the header %s: consumers would use it instead of the "+
				"selected schema.", part.header)
		default:
			data, err := b.encodeSchema(r, part.name, *part.in)
			if err != nil {
				return d, err
			}
			*part.in = input{Text: hex.EncodeToString(data), Encoding: "hex"}
			origin := serde.OriginHeader(part.name == "key")
			d.Headers = slices.DeleteFunc(slices.Clone(d.Headers),
				func(h input) bool { return h.Name == origin })
		}
	}
	return d, nil
}

func (b *browser) encodeSchema(r *web.Request, part string, in input) ([]byte, error) {
	connection, err := web.ConnectRegistry(r, b.registry)
	if err != nil {
		return nil, err
	} else if connection == nil {
		return nil, web.Invalid("Cannot encode the %s: %v.", part, errNoRegistry)
	}
	version := schema.Latest
	if text := in.Schema.Version; text != "" && text != "latest" {
		if version, err = strconv.Atoi(text); err != nil || version < 1 {
			return nil, web.Invalid("Invalid version %.40q: expected a number from 1, or latest.", text)
		}
	}
	subject := cmp.Or(in.Schema.Subject, serde.Subject(r.Name("topic"), part == "key"))
	op := "encode the " + part + " with subject " + strconv.Quote(subject)
	// The session's cache could have an earlier latest version, or the ID of a replaced registry.
	writer := &serde.Writer{Subject: subject, Version: version}
	entry, err := serde.New(connection, serde.Options{}).ByWriter(r.Context(), writer)
	if err != nil {
		return nil, web.WrapRegistry(op, err)
	}
	connection.ClearCache() // so that the new record is shown with the same schema
	message, err := entry.Schema.Message(in.Schema.Message)
	if err != nil {
		return nil, web.WrapRegistry(op, err)
	}
	document := []byte(web.CleanJSON(in.Text))
	if part != "key" {
		data, err := entry.Encode(nil, message, document)
		return data, web.WrapRegistry(op, err)
	}
	search := admin.KeySearch{Client: r.Client(), Topic: r.Name("topic"), Timeout: r.Timeout() / 2}
	keys := serde.KeyEncoder{Search: search.Find,
		Chosen: in.Schema.Order != "", OneofsLast: in.Schema.Order == "go"}
	prefix := serde.AppendPrefix(nil, entry.ID, message)
	data, err := keys.Append(r.Context(), prefix, message, document)
	if errors.Is(err, serde.ErrKeyOrder) {
		return nil, web.Invalid("Cannot encode the key: %v. Select the key field order that its "+
			"producers use.", err)
	}
	return data, web.WrapRegistry(op, err)
}
