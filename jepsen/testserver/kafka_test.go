package testserver

import (
	"os"
	"path/filepath"
	"testing"

	"odradek/dev/testkit/suite"
)

func unpack(t *testing.T, scripts ...string) string {
	dir, err := filepath.EvalSymlinks(t.TempDir())
	suite.NoError(t, err)
	suite.NoError(t, os.Mkdir(dir+"/bin", 0o755))
	for _, name := range scripts {
		suite.NoError(t, os.WriteFile(dir+"/bin/"+name, nil, 0o755))
	}
	return dir
}

func TestFind(t *testing.T) {
	for _, suffix := range []string{"", ".sh"} {
		dir := unpack(t, startScript+suffix, storageScript+suffix)
		want := KafkaDistribution{dir + "/bin/" + startScript + suffix,
			dir + "/bin/" + storageScript + suffix}
		suite.NoError(t, os.Symlink(want.start, dir+"/link"))
		for _, path := range []string{dir, dir + "/bin", want.start, dir + "/link"} {
			if got, err := FindKafka(path); got == nil || *got != want {
				t.Errorf("%s: got %v, %v", path, got, err)
			}
		}
	}
	if got, err := FindKafka(unpack(t, "odradek") + "/bin/odradek"); got != nil || err != nil {
		t.Errorf("another program: got %v, %v", got, err)
	}
	for _, path := range []string{unpack(t), unpack(t, startScript), unpack(t) + "/missing"} {
		if _, err := FindKafka(path); err == nil {
			t.Errorf("%s was accepted", path)
		}
	}
}

func TestFormatEscapesValues(t *testing.T) {
	dir := t.TempDir()
	_, err := new(KafkaDistribution).Format(dir, []string{"--log.dirs", "/é\\\nnode.id=2"})
	suite.NoError(t, err)
	got, err := os.ReadFile(propertiesPath(dir))
	suite.NoError(t, err)
	if want := `log.dirs=/\u00e9\u005c\u000anode.id=2` + "\n"; string(got) != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
