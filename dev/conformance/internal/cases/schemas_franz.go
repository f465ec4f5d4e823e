package cases

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/sr"

	"odradek/dev/conformance/internal/suite"
)

// franzSubjects takes a subject of each format through its life with franz-go's client, in its own
// context.
func franzSubjects(ctx context.Context, _ *suite.Suite, i *registryInstance) error {
	for _, f := range schemaFormats {
		if err := subjectLife(sr.InContext(ctx, "."+strings.ToLower(f.name)), i, f); err != nil {
			return fmt.Errorf("%s: %w", f.name, err)
		}
	}
	return nil
}

func subjectLife(ctx context.Context, i *registryInstance, f schemaFormat) error {
	var kind sr.SchemaType
	if err := kind.UnmarshalText([]byte(f.name)); err != nil {
		return err
	}
	customerText, _ := schemaFiles.ReadFile("serializers/customer" + f.extension) // embedded
	orderText, _ := schemaFiles.ReadFile("serializers/order" + f.extension)
	customer := sr.Schema{Type: kind, Schema: string(customerText)}
	changed := sr.Schema{Type: kind, Schema: strings.Replace(customer.Schema, "string", f.number, 1)}
	order := sr.Schema{Type: kind, Schema: string(orderText),
		References: []sr.SchemaReference{{Name: f.reference, Subject: "a/customer", Version: 1}}}

	var failed []error
	expect := func(step, want string, got any, err error) {
		if response, ok := errors.AsType[*sr.ResponseError](err); ok {
			got = fmt.Sprint("error ", response.ErrorCode)
		} else if err != nil {
			got = err
		}
		if fmt.Sprint(got) != want {
			failed = append(failed, fmt.Errorf("%s: got %v, want %s (%v)", step, got, want, err))
		}
	}
	create := func(step, want, subject string, s sr.Schema) {
		created, err := i.CreateSchema(ctx, subject, s)
		expect(step, want, fmt.Sprint("ID ", created.ID, ", version ", created.Version), err)
	}
	create("register", "ID 1, version 1", "a/customer", customer)
	create("register with a reference", "ID 2, version 1", "order", order)
	create("register again", "ID 2, version 1", "order", order)
	found, err := i.LookupSchema(ctx, "order", order)
	expect("look up", "2", found.ID, err)
	users, err := i.SchemaReferences(ctx, "a/customer", 1)
	expect("referenced by", "1", len(users), err)
	check, err := i.CheckCompatibility(sr.WithParams(ctx, sr.Verbose), "a/customer", -1, changed)
	expect("check", "false true", fmt.Sprint(check.Is, len(check.Messages) > 0), err)
	create("incompatible", "error 409", "a/customer", changed)
	level := i.SetCompatibility(ctx, sr.SetCompatibility{Level: sr.CompatNone}, "a/customer")[0]
	expect("set the level", "NONE", level.Level, level.Err)
	create("unchecked", "ID 3, version 2", "a/customer", changed)
	err = i.DeleteSchema(ctx, "a/customer", 1, sr.SoftDelete)
	expect("delete a reference", "error 42206", nil, err)
	versions, err := i.DeleteSubject(ctx, "order", sr.SoftDelete)
	expect("delete", "[1]", versions, err)
	stored, err := i.SchemaByID(ctx, 2)
	expect("deleted schema", fmt.Sprint(kind, 1), fmt.Sprint(stored.Type, len(stored.References)), err)
	versions, err = i.DeleteSubject(ctx, "order", sr.HardDelete)
	expect("delete permanently", "[1]", versions, err)
	_, err = i.SchemaByID(ctx, 2)
	expect("permanently deleted schema", "error 40403", nil, err)
	mode := i.SetMode(ctx, sr.ModeReadOnly, "a/customer")[0]
	expect("set the mode", "READONLY", mode.Mode, mode.Err)
	create("read-only", "error 42205", "a/customer", sr.Schema{Schema: `"int"`})
	return errors.Join(failed...)
}
