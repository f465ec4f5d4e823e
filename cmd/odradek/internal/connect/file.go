package connect

import (
	"fmt"
	"io"
	"path/filepath"
	"strings"

	"odradek/cmd/odradek/internal/console"
	"odradek/cmd/odradek/internal/textfile"
	"odradek/internal/connectapi"
)

// definition is a connector's configuration and the file that it was read from.
type definition struct {
	connectapi.CreateRequest
	file string
}

// readDefinitions reads one connector from each file. "-" is standard input.
func readDefinitions(in io.Reader, paths []string) (all []definition, _ error) {
	files := map[string]string{}
	for _, path := range paths {
		text, file, err := textfile.Read(in, path, textfile.ConfigBytesMax)
		if err != nil {
			return nil, err
		}
		request, err := connectapi.ParseDefinition(text, strings.EqualFold(filepath.Ext(path), ".json"))
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
		if other, taken := files[request.Name]; taken {
			return nil, fmt.Errorf("%s and %s both define the connector %s; give each its own name",
				other, file, request.Name)
		}
		files[request.Name] = file
		all = append(all, definition{request, file})
	}
	return all, nil
}

// printIgnored names the settings of a file that have no effect.
func printIgnored(c *console.Console, file string, names []string) {
	if len(names) > 0 {
		fmt.Fprintf(c.Err, "%s: %s\n", file, connectapi.IgnoredNotice(names))
	}
}
