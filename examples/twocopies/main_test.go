package main

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

// asProgram is the environment variable that makes the test binary run main.
const asProgram = "TWOCOPIES_MAIN"

func TestMain(m *testing.M) {
	if os.Getenv(asProgram) != "" {
		main()
	}
	m.Run()
}

// A record commits without broker-2, which is then elected because it is still in the ISR.
const electionWithoutTheRecord = `nodes 3 controllers=1
topic t min.insync.replicas=2
producer p acks=all
produce p t a
cut broker-1 broker-2
produce p t b
kill broker-1
wait leader t-0 != broker-1
expect lost == 0 fails-under=two-copies
`

func TestTwoCopiesLosesWhatAMajorityKeeps(t *testing.T) {
	for name, want := range map[string]string{
		"two-copies": "the variant fails: lost is 1",
		"majority":   "passed: 1 of 1 expectation met",
	} {
		play := exec.CommandContext(t.Context(), os.Args[0], "play", "-", "--set", "variant="+name)
		play.Env = append(os.Environ(), asProgram+"=1")
		play.Stdin = strings.NewReader(electionWithoutTheRecord)
		story, err := play.CombinedOutput()
		if err != nil || !strings.Contains(string(story), want) {
			t.Errorf("%s: %v, want %q in\n%s", name, err, want, story)
		}
	}
}
