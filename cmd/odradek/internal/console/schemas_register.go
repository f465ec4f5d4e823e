package console

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"odradek/cmd/odradek/internal/console/web"
	"odradek/schema"
	"odradek/schema/client"
	"odradek/schema/formats"
)

// codeNoSubject is the registry's error code for a subject that does not exist.
const codeNoSubject = 40401

var referencePattern = regexp.MustCompile(`^(.*\S)\s*=\s*(.+)@(\d{1,9})$`)

// schemaForm is the data of form.html.
type schemaForm struct {
	Subject, Text, References string
	Type                      schema.Type
	Normalize                 bool
	// Verdict is the result of a successful check, and Reasons that of a failed one.
	Verdict string
	Reasons []string
}

// Types returns the choices for Type.
func (schemaForm) Types() []schema.Type {
	return []schema.Type{schema.Avro, schema.Protobuf, schema.JSON}
}

func (r *schemaRequest) renderForm(f schemaForm, err error) error {
	return r.render("form.html", "Check or register a schema", f, err)
}

// showSchemaForm starts from the version in the parameter "version", if there is one.
func showSchemaForm(r *schemaRequest) error {
	f := schemaForm{Subject: r.Form.Get("subject")}
	if r.Field("version") != "" && isSubject(f.Subject) {
		v, err := r.version(f.Subject, "version", schema.Latest)
		if err != nil {
			return err
		}
		f.Type, f.Text = v.Format(), formats.Pretty(v.Definition)
		for _, ref := range v.References {
			f.References += fmt.Sprintf("%s=%s@%d\n", ref.Name, ref.Subject, ref.Version)
		}
	}
	return r.renderForm(f, nil)
}

// readForm returns the form as typed even if it also returns an error.
func (r *schemaRequest) readForm() (f schemaForm, d schema.Definition, err error) {
	f = schemaForm{Subject: r.Field("subject"), Type: schema.Type(r.Field("type")),
		Text:       strings.ReplaceAll(r.Form.Get("schema"), "\r\n", "\n"),
		References: r.Form.Get("references"), Normalize: r.Form.Has("normalize")}
	d = schema.Definition{Type: f.Type, Text: strings.TrimSpace(web.CleanJSON(f.Text))}
	switch {
	case !isSubject(f.Subject):
		return f, d, web.Invalid("Enter a subject, such as orders-value.")
	case extensions[d.Format()] == "":
		return f, d, web.Invalid("Invalid type %.40q: expected AVRO, PROTOBUF or JSON.", f.Type)
	case d.Text == "":
		return f, d, web.Invalid("Enter the schema.")
	}
	for line := range strings.Lines(f.References) {
		line = strings.TrimSpace(line)
		if m := referencePattern.FindStringSubmatch(line); m != nil {
			version, _ := strconv.Atoi(m[3]) // cannot fail
			d.References = append(d.References,
				schema.Reference{Name: m[1], Subject: m[2], Version: version})
		} else if line != "" {
			return f, d, web.Invalid("Invalid reference %.100q: expected NAME=SUBJECT@VERSION.", line)
		}
	}
	return f, d, nil
}

func checkSchema(r *schemaRequest) error {
	f, d, formErr := r.readForm()
	version, versionErr := r.Int("against", client.AsRegistered, 1, math.MaxInt32)
	if err := cmp.Or(formErr, versionErr); err != nil {
		return r.renderForm(f, err)
	}
	reasons, err := r.registry.Check(r.Context(), f.Subject, int(version), d, f.Normalize)
	if version == client.AsRegistered && client.Code(err) == codeNoSubject {
		err = nil
	}
	if f.Reasons = reasons; err == nil && reasons == nil {
		f.Verdict, err = r.verdict(f.Subject, int(version))
	}
	return r.renderForm(f, web.WrapRegistry("check the schema", err))
}

// verdict describes a passed check, which proves little for a new subject or at the level NONE.
func (r *schemaRequest) verdict(subject string, version int) (string, error) {
	live, err := r.registry.Versions(r.Context(), subject, false)
	if errors.Is(err, schema.ErrNotFound) || err == nil && len(live) == 0 {
		return "The subject has no versions, so there is nothing to check against.", nil
	} else if err != nil {
		return "", err
	}
	switch level, _, err := r.registry.Level(r.Context(), subject); {
	case err != nil:
		return "", err
	case level == levelNone:
		return "The subject's compatibility level is NONE, so it accepts any schema.", nil
	case version == client.AsRegistered:
		return "The schema is compatible at the level " + level + ".", nil
	default:
		return fmt.Sprintf("The schema is compatible with version %d at the level %s.",
			version, level), nil
	}
}

func registerVersion(r *schemaRequest) error {
	f, d, err := r.readForm()
	if err != nil {
		return r.renderForm(f, err)
	}
	before, _ := r.registry.Versions(r.Context(), f.Subject, false) // affects only the message
	id, err := r.registry.Register(r.Context(), f.Subject, d, f.Normalize)
	if client.Status(err) == http.StatusConflict {
		f.Reasons, _ = r.registry.Check(r.Context(), f.Subject, client.AsRegistered, d, f.Normalize)
		if f.Reasons != nil {
			return r.renderForm(f, web.Errorf(http.StatusConflict,
				"The schema is incompatible, so it was not registered."))
		}
	}
	if err != nil {
		return r.renderForm(f, web.WrapRegistry("register the schema", err))
	}
	r.Audit().Note("%s schema %d", d.Format(), id)
	v, err := r.registry.Lookup(r.Context(), f.Subject, d, f.Normalize)
	switch {
	case err != nil || v.ID != id:
		return r.Done(web.Path("schemas", f.Subject), "Registered the schema with ID %d.", id)
	case slices.Contains(before, v.Version):
		r.Audit().Unchanged = true
		return r.Done(versionURL(f.Subject, v.Version),
			"Nothing was changed: version %d already has this schema.", v.Version)
	}
	return r.Done(versionURL(f.Subject, v.Version), "Registered version %d with ID %d.", v.Version, id)
}
