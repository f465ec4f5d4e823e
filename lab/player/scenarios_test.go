package player_test

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"odradek/dev/testkit/script"
	"odradek/dev/testkit/suite"
	"odradek/lab/player"
	"odradek/lab/scenario"
)

const root = "../../"

func parse(t testing.TB, text string) *scenario.File {
	t.Helper()
	file, err := scenario.Parse("test", text, nil)
	if err != nil {
		t.Fatal(err)
	}
	return file
}

func load(t testing.TB, path string) *scenario.File {
	t.Helper()
	return parse(t, string(suite.Must(os.ReadFile(path))))
}

func storyOf(result *player.Result) string {
	var text strings.Builder
	_ = result.WriteStory(&text) // a Builder cannot fail
	return text.String() + "\n" + result.Summary() + "\n"
}

// Every scenario must pass with any seed. To add a regression test, put a file with at least one
// expect into sim/seeds/scenarios. Those named kip-* stage the failures that led to these KIPs.
func TestScenarios(t *testing.T) {
	dirs := []string{root + "sim/seeds/scenarios", root + "examples/scenarios", "testdata"}
	for _, dir := range dirs {
		paths := suite.Must(filepath.Glob(dir + "/*.scenario"))
		if len(paths) == 0 {
			t.Errorf("%s has no scenarios", dir)
		}
		for _, path := range suite.Sample(paths, 4) {
			t.Run(filepath.Base(path), func(t *testing.T) { expectPasses(t, path) })
		}
	}
}

func expectPasses(t *testing.T, path string) {
	result := playWithSeeds(t, load(t, path))
	if !strings.Contains(path, "examples") && len(result.Expectations) == 0 {
		t.Error("the test has no expectations")
	}
}

// playWithSeeds requires that a file passes with every seed, and returns the last result.
func playWithSeeds(t *testing.T, file *scenario.File) (result *player.Result) {
	for i := range suite.Size(1, 20) {
		result, _ = player.Play(t.Context(), file, player.Options{Seed: file.Seed + uint64(i)})
		if result.Outcome != player.Passed {
			t.Fatalf("%v\n%s", result.Err, storyOf(result))
		}
	}
	return result
}

// The manual quotes an example and its story.
func TestManual(t *testing.T) {
	const path = root + "docs/lab/scenarios.md"
	file := load(t, root+"examples/scenarios/lost-write.scenario")
	blocks := strings.Split(string(suite.Must(os.ReadFile(path))), "```\n")
	blocks[1] = file.Text
	blocks[3] = storyOf(suite.Must(player.Play(t.Context(), file, player.Options{})))
	script.Check(t, path, strings.Join(blocks, "```\n"))
}

// On a 2 GHz Xeon, starting three nodes takes about 16 ms, and lost-write.scenario 23 ms. The disks
// are in memory, so writing 100,000 small records to three replicas and reading them peaks at about
// 330 MB.
func BenchmarkStart(b *testing.B) {
	file := parse(b, "nodes 3")
	for b.Loop() {
		suite.Must(player.Start(b.Context(), file, player.Options{})).Close()
	}
}

func BenchmarkLostWrite(b *testing.B) {
	file := load(b, root+"examples/scenarios/lost-write.scenario")
	for b.Loop() {
		suite.Must(player.Play(b.Context(), file, player.Options{}))
	}
}

// When the controller falls silent, its followers should rarely time out together.
func TestFewElectionsStartWithASplitVote(t *testing.T) {
	const seeds = 10
	file := parse(t, "wait 1s\nlet old=controller\nshow quorum-epoch\n"+
		"power-loss old\nwait controller != old\nshow quorum-epoch")
	ties := 0
	for seed := range uint64(seeds) {
		result := suite.Must(player.Play(t.Context(), file, player.Options{Seed: seed + 1}))
		var epochs []int
		for _, line := range result.Story {
			if epoch, ok := strings.CutPrefix(line.Text, "quorum-epoch = "); ok {
				epochs = append(epochs, suite.Must(strconv.Atoi(epoch)))
			}
		}
		if epochs[1] > epochs[0]+1 {
			ties++
		}
	}
	if ties > seeds/3 {
		t.Errorf("%d of %d elections start with a split vote", ties, seeds)
	}
}
