package connectapi

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"odradek/core/metadata/config"
)

// ParseDefinition parses properties, a JSON object of settings, or the body of POST /connectors.
// Unless isJSON is set, the first character selects the format.
func ParseDefinition(text string, isJSON bool) (d CreateRequest, err error) {
	start := strings.TrimSpace(text)
	if isJSON || strings.HasPrefix(start, "{") || strings.HasPrefix(start, "[") {
		d, err = parseJSON([]byte(text))
	} else {
		d.Config, err = ParseProperties(text)
	}
	if err != nil {
		return d, err
	}
	inner := strings.TrimSpace(d.Config["name"])
	d.Name = cmp.Or(strings.TrimSpace(d.Name), inner)
	switch hasClass := d.Config["connector.class"] != ""; {
	case !hasClass && d.Config["bootstrap.servers"] != "":
		return d, errors.New("this file configures a worker, not a connector; pass it to " +
			"`odradek connect worker` or `odradek connect run`, as properties")
	case !hasClass && d.Config["clusters"] != "":
		return d, errors.New("this file configures MirrorMaker, not one connector; pass it to " +
			"`odradek connect run`")
	case !hasClass:
		return d, errors.New("connector.class is required; `odradek connect plugins` lists the classes")
	case strings.ContainsAny(d.Config["connector.class"], `"'`):
		return d, errors.New("connector.class contains quotes; write properties without them")
	case d.Name == "":
		return d, errors.New(`"name" is required; the connector's offsets are stored under it`)
	case inner != "" && inner != d.Name:
		return d, fmt.Errorf("the connector has two names, %q and %q; remove one", d.Name, inner)
	}
	d.Config["name"] = d.Name
	return d, nil
}

func parseJSON(text []byte) (d CreateRequest, err error) {
	var fields map[string]json.RawMessage
	if err := Decode(text, &fields); err != nil {
		return d, err
	}
	if !bytes.HasPrefix(fields["config"], []byte("{")) {
		err = Decode(text, &d.Config)
		return d, err
	}
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		// Accept "tasks" and "type", which the response of GET /connectors/NAME contains.
		isComment := strings.Contains(name, "comment") || strings.IndexAny(name, "_#/") == 0
		if !isComment &&
			!slices.Contains([]string{"name", "config", "initial_state", "tasks", "type"}, name) {
			return d, fmt.Errorf(`unknown field %q; settings belong inside "config"`, MaskName(name))
		}
	}
	err = Decode(text, &d)
	return d, err
}

// ParseProperties parses a properties file and trims the white space around values, as Kafka does.
// It keeps a value that consists only of white space, because such a value comes from an escape,
// such as a separator written as \t.
func ParseProperties(text string) (map[string]string, error) {
	properties, err := config.ParseProperties(text)
	values := map[string]string{}
	for _, p := range properties {
		values[p.Key] = cmp.Or(strings.Trim(p.Value, " \t"), p.Value)
	}
	return values, cmp.Or(err, checkRepeated(properties))
}
