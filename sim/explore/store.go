package explore

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
)

// corpusFormat is the version of the corpus file.
const corpusFormat = 1

// storedCorpus is the corpus file. Witnesses refer to its runs by index.
type storedCorpus struct {
	Format int `json:"format"`
	*Corpus
	Recipes []*run `json:"recipes"`
}

// Save replaces the file at path with the corpus.
func (c *Corpus) Save(path string) error {
	return saveJSON(path, "",
		storedCorpus{Format: corpusFormat, Corpus: c, Recipes: number(c.Features)})
}

// saveJSON replaces a file. A crash or a full disk leaves the old or the new contents.
func saveJSON(path, indent string, contents any) error {
	file, err := os.Create(path + ".tmp")
	if err != nil {
		return err
	}
	encoder := json.NewEncoder(file)
	encoder.SetIndent("", indent)
	if err := errors.Join(encoder.Encode(contents), file.Sync(), file.Close()); err != nil {
		return errors.Join(err, os.Remove(file.Name()))
	}
	return os.Rename(file.Name(), path)
}

// number lists the runs of the features' witnesses once each, and sets witness.Run.
func number(features []*feature) (runs []*run) {
	index := map[*run]int{}
	for _, f := range features {
		for i := range f.Witnesses {
			w := &f.Witnesses[i]
			if _, listed := index[w.run]; !listed {
				index[w.run], runs = len(runs), append(runs, w.run)
			}
			w.Run = index[w.run]
		}
	}
	return runs
}

// LoadCorpus reads the corpus at path, or returns an empty one if there is no such file. If another
// build wrote it, its runs may now reach other features. The result then has no features, and the
// runs are stale: an explorer repeats them, those with the rarest features first.
func LoadCorpus(path, build string) (*Corpus, error) {
	text, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) {
		return NewCorpus(build), nil
	} else if err != nil {
		return nil, err
	}
	stored := storedCorpus{Corpus: NewCorpus("")}
	if err = json.Unmarshal(text, &stored); err == nil {
		err = stored.link(build)
	}
	if err != nil {
		return nil, fmt.Errorf("%s is not a valid corpus: %w", path, err)
	}
	c := stored.Corpus
	if c.Build != build {
		c = c.forBuild(build)
	}
	// A later build may have dropped a workload or an effect.
	c.Stale = slices.DeleteFunc(c.Stale, func(r Recipe) bool { return r.Validate() != nil })
	return c, nil
}

// link validates the corpus and restores the pointers that the file does not hold.
func (s storedCorpus) link(build string) error {
	if s.Format != corpusFormat {
		return fmt.Errorf("it has format %d instead of %d", s.Format, corpusFormat)
	}
	for i, r := range s.Recipes {
		if r == nil || s.Build != build {
			continue
		}
		if err := r.Validate(); err != nil {
			return fmt.Errorf("run %d: %w", i, err)
		}
	}
	for _, f := range s.Features {
		if f == nil || len(f.Witnesses) == 0 {
			return errors.New("a feature has no witness")
		}
		s.byName[f.Name] = f
		for i := range f.Witnesses {
			w := &f.Witnesses[i]
			if w.Run < 0 || w.Run >= len(s.Recipes) || s.Recipes[w.Run] == nil {
				return fmt.Errorf("run %d is missing", w.Run)
			}
			w.run = s.Recipes[w.Run]
		}
	}
	return nil
}

// forBuild returns an empty corpus in which the runs of c are stale.
func (c *Corpus) forBuild(build string) *Corpus {
	slices.SortStableFunc(c.Features, func(a, b *feature) int { return cmp.Compare(a.Hits, b.Hits) })
	next := NewCorpus(build)
	next.Runs = c.Runs
	for _, r := range number(c.Features) {
		next.Stale = append(next.Stale, r.Recipe)
	}
	next.Stale = append(next.Stale, c.Stale...)
	next.Stale = next.Stale[:min(len(next.Stale), staleMax)]
	return next
}

// staleMax bounds the stale runs, which would otherwise accumulate over many short searches.
const staleMax = 5000
