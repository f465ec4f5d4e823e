package config_test

import (
	"fmt"
	"strings"
	"testing"

	"odradek/core/metadata/config"
)

func TestStaticCordons(t *testing.T) {
	for value, want := range map[string]string{"": "[]", "*": "[true true]", "/b/": "[false true]",
		"/a, /b": "[true true]", "/a,/c": "Missing entries : /c", "*,/a": "must not contain other"} {
		static, _, err := config.Load(config.Sources{Flags: []config.Entry{
			{Name: config.LogDirs, Value: "/a,/b"}, {Name: config.CordonedLogDirs, Value: value}}})
		var node config.Node
		if err == nil {
			node, err = config.StaticLayers(static).Node()
		}
		if got := fmt.Sprint(node.Cordons, err); !strings.Contains(got, want) {
			t.Errorf("%q: got %s, want %s", value, got, want)
		}
	}
}
