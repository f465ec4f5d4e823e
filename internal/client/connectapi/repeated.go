package connectapi

import (
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// hidingList matches the names of the lists whose entries keep data out of records.
var hidingList = regexp.MustCompile(`(^|\.)(exclude(\.list)?|blacklist)$|` +
	`^column\.(mask|truncate)\.|^transforms\.[^.]+\.fields$`)

// checkRepeated fails if the later of two values of a setting would reveal what the earlier hides.
// Otherwise the last value of a setting counts, as in Java.
func checkRepeated(name, earlier, later string) error {
	if !hidingList.MatchString(name) {
		return nil
	}
	kept := entries(later)
	for _, entry := range entries(earlier) {
		if !slices.Contains(kept, entry) {
			return fmt.Errorf("setting %q is repeated, and its last value lacks %.200q; write one list "+
				"with all entries", name, entry)
		}
	}
	return nil
}

func entries(list string) []string {
	return strings.FieldsFunc(list, func(r rune) bool { return r == ',' || r == ' ' || r == '\t' })
}

// checkRepeatedMembers applies checkRepeated to a valid JSON object.
func checkRepeatedMembers(object []byte) error {
	decoder := json.NewDecoder(bytes.NewReader(object))
	seen := map[string]string{}
	_, _ = decoder.Token() // the brace
	for decoder.More() {
		token, err := decoder.Token()
		if err != nil {
			return err
		}
		var value json.RawMessage
		if err := decoder.Decode(&value); err != nil {
			return err
		}
		name, _ := token.(string)
		var list string
		_ = json.Unmarshal(value, &list) // any other value has no entries
		if err := checkRepeated(name, seen[name], list); err != nil {
			return err
		}
		seen[name] = list
	}
	return nil
}
