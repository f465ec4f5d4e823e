package membership

import (
	"strings"
	"testing"

	"odradek/core/kafka"
)

func TestMetaProperties(t *testing.T) {
	good := "#\ncluster.id=abc\ndirectory.id=" + (kafka.TopicID{1}).String() +
		"\nnode.id=7\nversion=1\n"
	if m, err := parseMetaProperties(good); err != nil || m.nodeID != 7 || m.ClusterID != "abc" {
		t.Error(m, err)
	}
	// Java's Properties.store escapes these characters, and other writers put spaces around '='.
	escaped := strings.Replace(good, "cluster.id=abc", `cluster.id = my\:own\=\u0063luster\ 1`, 1)
	if m, err := parseMetaProperties(escaped); err != nil || m.ClusterID != "my:own=cluster 1" {
		t.Error(m, err)
	}
	for _, bad := range []string{"", "version=0", strings.Replace(good, "node.id=7", "node.id=-1", 1),
		strings.Replace(good, "cluster.id=abc", "", 1),
		strings.Replace(good, "directory.id=", "directory.id=!", 1), "nonsense"} {
		if _, err := parseMetaProperties(bad); err == nil {
			t.Errorf("%q was accepted", bad)
		}
	}
}
