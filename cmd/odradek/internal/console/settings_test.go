package console

import "testing"

func TestReadable(t *testing.T) {
	for _, c := range [][3]string{
		{"retention.ms", "604800000", "7 d"},
		{"log.retention.hours", "36", "1 d 12 h"},
		{"retention.bytes", "-1", "unlimited"},
		{"socket.send.buffer.bytes", "-1", ""},
		{"flush.ms", "9223372036854775807", "unlimited"},
		{"flush.ms", "9223372036854775806", ""},
		{"segment.bytes", "1572864", "1.5 MiB"},
	} {
		if got := (configSetting{Name: c[0], Value: c[1]}).Readable(); got != c[2] {
			t.Errorf("%q: got %q", c, got)
		}
	}
}

func TestPlainTextKeepsPlaceholders(t *testing.T) {
	got := plainText(`See <a href="#x">this</a>.<p>Use <code><broker>:&lt;port&gt;</code>`)
	if got != "See this. Use <broker>:<port>" {
		t.Error(got)
	}
}

func TestPlainValue(t *testing.T) {
	for _, c := range [][3]string{
		{"retention.ms", "7 d", "604800000"},
		{"retention.ms", "PT1M", "60000"},
		{"retention.bytes", "unlimited", "-1"},
		{"flush.messages", "2,000", "2000"},
		{"min.cleanable.dirty.ratio", "0,500", "0,500"},
	} {
		if got, err := plainValue(c[0], c[1]); err != nil {
			t.Errorf("%q: %v", c, err)
		} else if *got != c[2] {
			t.Errorf("%q: got %q", c, *got)
		}
	}
}
