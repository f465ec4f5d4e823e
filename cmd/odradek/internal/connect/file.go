package connect

import (
	"cmp"
	"fmt"
	"io"
	"path/filepath"
	"strings"

	"odradek/client/connectapi"
	"odradek/cmd/internal/cli"
)

// definition is a connector's configuration and the file that it was read from.
type definition struct {
	connectapi.CreateRequest
	file string
}

// readDefinitions reads one connector from each file. "-" is standard input.
func readDefinitions(in io.Reader, paths []string) (all []definition, _ error) {
	names := connectorNames{}
	for _, path := range paths {
		text, file, err := cli.ReadText(in, path, cli.ConfigBytesMax)
		if err != nil {
			return nil, err
		}
		d, err := parseDefinition(text, file)
		if err = cmp.Or(err, names.add(d)); err != nil {
			return nil, err
		}
		all = append(all, d)
	}
	return all, nil
}

func parseDefinition(text, file string) (definition, error) {
	request, err := connectapi.ParseDefinition(text, strings.EqualFold(filepath.Ext(file), ".json"))
	if err != nil {
		return definition{}, fmt.Errorf("%s: %w", file, err)
	}
	return definition{request, file}, nil
}

// connectorNames has the file of each connector.
type connectorNames map[string]string

func (n connectorNames) add(d definition) error {
	if other, taken := n[d.Name]; taken {
		return fmt.Errorf("%s and %s both define the connector %s; give each its own name",
			other, d.file, d.Name)
	}
	n[d.Name] = d.file
	return nil
}

// perLine puts a file's name before each line of an error.
func perLine(file string, err error) string {
	return file + ": " + strings.ReplaceAll(err.Error(), "\n", "\n"+file+": ")
}

// printIgnored names the settings of a file that have no effect.
func printIgnored(c *cli.Console, file string, names []string) {
	if len(names) > 0 {
		fmt.Fprintf(c.Err, "%s: %s\n", file, connectapi.IgnoredNotice(names))
	}
}
