package config_test

import (
	"strings"
	"testing"

	"odradek/core/metadata/config"
)

func TestTheStoreOfANode(t *testing.T) {
	const (
		cluster = "listeners=PLAINTEXT://a:9092,CONTROLLER://a:9093 "
		url     = "remote.storage.url="
		enable  = "remote.log.storage.system.enable="
		plugin  = "remote.log.storage.manager.class.name=a.B "
	)
	for _, c := range []struct{ settings, url, err string }{
		{settings: "log.dirs=/a/data/,/b", url: "file:///a/data-remote"},
		{settings: "log.dirs=/a metadata.log.dir=/m", url: "file:///a-remote"},
		{settings: "log.dirs=./data", url: "file:data-remote"},
		{settings: "log.dirs=."},
		{settings: "log.dirs=/a,/a-remote"},
		{settings: "log.dirs=/a metadata.log.dir=/a-remote/m"},
		{settings: enable + "false " + url + "s3://b"},
		{settings: cluster},
		{settings: cluster + enable + " remote.fetch.max.wait.ms="},
		{settings: cluster + url + "s3://b/p/", url: "s3://b/p/"},
		{settings: "log.dirs=/a " + url + "file:///ab", url: "file:///ab"},
		{settings: cluster + plugin + "remote.log.reader.threads=3"},
		{settings: plugin + enable + "TRUE", err: "names a Java plugin"},
		{settings: cluster + enable + "true", err: "requires an object store"},
		{settings: "log.dirs=/a,/b " + url + "file:///c/../b/x", err: "overlaps the log directory /b"},
		{settings: "log.dirs=/a/b " + url + "file:///a", err: "overlaps the log directory /a/b"},
		{settings: url + "file:///a,b", url: "file:///a,b"},
		{settings: url + "file:///a,file:///b", err: "not a list"},
		{settings: url + "file:///a;s3://b", err: "not a list"},
		{settings: url + "file:///a,/b", err: "not a list"},
		{settings: url + "s3://a/p,s3://b/p", err: "not a list"},
		{settings: url + "s3://a,b", err: "not a list"},
		{settings: url + "file://a/b", err: "three slashes"},
		{settings: url + "file:a", err: "expected file:///absolute/path"},
		{settings: url + "https://key:secret@host/b", err: "expected s3://bucket/prefix"},
		{settings: url + "s3://key:secret@b", err: "have their own settings"},
		{settings: url + "s3://key:secret/x@b", err: "have their own settings"},
		{settings: url + "s3://b/p?key=secret", err: "have their own settings"},
		{settings: url + "s3://b/p//q", err: "must not have empty"},
		{settings: "log.dirs=/a remote.storage.s3.region=r", err: "no bucket is"},
		{settings: "rsm.config.storage.s3.bucket.name=b", err: "set remote.storage.url"},
		{settings: "remote.storage.uri=s3://b", err: "did you mean"},
	} {
		static, _, err := config.Load(config.Sources{File: strings.ReplaceAll(c.settings, " ", "\n")})
		if err != nil {
			if text := err.Error(); c.err == "" || !strings.Contains(text, c.err) ||
				strings.Contains(text, "secret") {
				t.Errorf("%s: %v", c.settings, err)
			}
			continue
		}
		got := config.StaticLayers(static).Remote()
		if c.err != "" || got.URL != c.url || got.Enabled != (c.url != "") {
			t.Errorf("%s: enabled %v with %q", c.settings, got.Enabled, got.URL)
		}
		if config.StaticLayers(static.WithoutRemoteStorage()).Remote().Enabled {
			t.Errorf("%s: enabled without a store", c.settings)
		}
	}
}

func TestLocalRetentionInheritsTheTotal(t *testing.T) {
	static, _, err := config.Load(config.Sources{
		File: "log.retention.hours=1\nlog.retention.bytes=9\nlog.local.retention.bytes=5"})
	if err != nil {
		t.Fatal(err)
	}
	got := config.StaticLayers(static).TopicConfig(config.Nothing{}).Remote
	if got != (config.TopicRemote{LocalRetentionMs: 3_600_000, LocalRetentionBytes: 5,
		CopyLagBytes: 5}) {
		t.Errorf("%+v", got)
	}
}
