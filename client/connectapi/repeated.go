package connectapi

import (
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"odradek/core/metadata/config"
)

// hidingList matches the names of the lists whose entries keep data out of records.
var hidingList = regexp.MustCompile(`^((column|table|schema|field)\.(exclude\.list|blacklist)|` +
	`column\.(mask|truncate)\..*|transforms\.[^.]+\.(exclude|blacklist))$`)

// checkRepeated fails if the last value of a setting would reveal what an earlier one hides.
// Otherwise the last value counts, as in Java.
func checkRepeated(settings []config.Property) error {
	last := map[string]string{}
	for _, s := range settings {
		last[s.Key] = s.Value
	}
	for _, s := range settings {
		transform, isFields := strings.CutSuffix(s.Key, ".fields")
		masks := isFields && strings.Contains(last[transform+".type"], "MaskField")
		if s.Value == last[s.Key] || (!masks && !hidingList.MatchString(s.Key)) {
			continue
		}
		kept := entries(last[s.Key])
		for _, entry := range entries(s.Value) {
			if !slices.Contains(kept, entry) {
				return fmt.Errorf("setting %q is repeated, and its last value lacks %.200q; write one "+
					"list with all entries", MaskName(s.Key), entry)
			}
		}
	}
	return nil
}

func entries(list string) []string {
	return strings.FieldsFunc(list, func(r rune) bool { return r == ',' || r == ' ' || r == '\t' })
}

// members returns those of a valid JSON object, with repetitions. Only strings have a value.
func members(object []byte) (all []config.Property) {
	decoder := json.NewDecoder(bytes.NewReader(object))
	_, _ = decoder.Token() // the brace
	for decoder.More() {
		name, _ := decoder.Token()
		var value any
		if decoder.Decode(&value) != nil {
			break
		}
		text, _ := value.(string)
		all = append(all, config.Property{Key: fmt.Sprint(name), Value: text})
	}
	return all
}
