package exact

import "regexp"

// TableTopic matches a source's default topic name. Its groups are PREFIX and SCHEMA.TABLE.
var TableTopic = regexp.MustCompile(`^(.+)\.([^.]+\.[^.]+)$`)
