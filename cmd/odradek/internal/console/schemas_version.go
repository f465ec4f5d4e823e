package console

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/url"
	"regexp"
	"strconv"

	"odradek/cmd/odradek/internal/console/records"
	"odradek/cmd/odradek/internal/console/web"
	"odradek/schema"
	"odradek/schema/client"
	"odradek/schema/formats"
)

const (
	// referrersMax bounds the referring schemas whose subjects a page looks up.
	referrersMax = 50
	// textBytesMax bounds a text on a page. Other registries accept larger schemas than ours.
	textBytesMax = 2 * schema.TextBytesMax
)

var (
	guidPattern = regexp.MustCompile(`^[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}$`)
	extensions  = map[schema.Type]string{
		schema.Avro: ".avsc", schema.Protobuf: ".proto", schema.JSON: ".json"}
)

// shownSchema is a schema prepared for the template "schema".
type shownSchema struct {
	schema.Version
	Body, Properties, Rules records.Field
}

func showSchema(v schema.Version) shownSchema {
	format := records.FormatJSON
	if v.Format() == schema.Protobuf {
		format = records.FormatText
	}
	return shownSchema{v, records.DisplayFull([]byte(v.Text), format, textBytesMax),
		records.DisplayFull(v.Metadata, records.FormatJSON, textBytesMax),
		records.DisplayFull(v.RuleSet, records.FormatJSON, textBytesMax)}
}

// versionPage is the data of version.html.
type versionPage struct {
	History  versionHistory
	Versions web.List[int]
	Schema   shownSchema
	// Referrers are the first of ReferrerCount schemas that refer to this one.
	Referrers     []referrer
	ReferrerCount int
	ReferrersErr  error
}

// referrer is a schema with a reference. Places is empty if they could not be read.
type referrer struct {
	ID     int
	URL    string
	Places []client.Place
}

func showVersion(r *schemaRequest) error {
	h, err := r.history(r.subject)
	if err != nil {
		return err
	}
	v, err := r.version(r.subject, "version", h.Latest())
	if err != nil {
		return err
	}
	page := versionPage{History: h, Versions: web.Paginate(r.Request, h.Newest()),
		Schema: showSchema(v)}
	if !h.Deleted(v.Version) {
		ids, err := r.registry.ReferencedBy(r.Context(), r.subject, v.Version)
		page.ReferrersErr = web.WrapRegistry("find the schemas that refer to this one", err)
		page.Referrers, page.ReferrerCount = r.referrers(ids[:min(len(ids), referrersMax)]), len(ids)
	}
	return r.render("version.html", r.subject, page, nil)
}

func (r *schemaRequest) referrers(ids []int) []referrer {
	all := make([]referrer, len(ids))
	concurrently(len(ids), func(i int) {
		places, _ := r.registry.Places(r.Context(), r.subject, ids[i]) // the ID's page has the error
		all[i] = referrer{ids[i], web.Path("schema-ids", ids[i]), places}
		if context, _ := schema.SplitSubject(r.subject); context != schema.DefaultContext {
			all[i].URL += "?subject=" + url.QueryEscape(schema.JoinSubject(context, ""))
		}
	})
	return all
}

func downloadSchema(r *schemaRequest) error {
	v, err := r.version(r.subject, "version", schema.Latest)
	if err != nil {
		return err
	}
	r.Attach(fmt.Sprintf("%s-%d%s", r.subject, v.Version, extensions[v.Format()]))
	_, _ = io.WriteString(r.Writer, formats.Pretty(v.Definition)) // fails only on disconnect
	return nil
}

// schemaIDPage is the data of id.html.
type schemaIDPage struct {
	Schema    shownSchema
	Places    web.List[client.Place]
	PlacesErr error
}

// showSchemaID shows the schema that a record names. The parameter "subject" selects the context.
func showSchemaID(r *schemaRequest) (err error) {
	var v schema.Version
	name := r.Name("id")
	if id, invalid := strconv.ParseUint(name, 10, 31); invalid == nil {
		v, err = r.registry.ByID(r.Context(), r.Field("subject"), int(id))
	} else if guidPattern.MatchString(name) {
		v, err = r.registry.ByGUID(r.Context(), name)
	} else {
		return web.Invalid("Invalid schema ID %.40q: expected a number or a GUID.", name)
	}
	if err != nil {
		return web.WrapRegistry("read schema "+name, err)
	}
	v.Subject = cmp.Or(v.Subject, r.Field("subject"))
	page := schemaIDPage{Schema: showSchema(v)}
	if v.ID != 0 { // a lookup by GUID need not return it
		places, err := r.registry.Places(r.Context(), v.Subject, v.ID)
		if page.Places = web.Paginate(r.Request, places); !errors.Is(err, schema.ErrNotFound) {
			page.PlacesErr = web.WrapRegistry("find the schema's subjects", err)
		}
	}
	return r.render("id.html", "Schema "+name, page, nil)
}
