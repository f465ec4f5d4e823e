package jsonschema

// tagsMax bounds the properties that are tried as the tag of a union.
const tagsMax = 8

// union is an anyOf or a oneOf. If its branches differ in a constant, it is indexed by that, so
// that the cost of a value does not grow with the number of branches.
type union struct {
	branches []node
	// tag is the property that has the constant. If it is empty, the value itself is constant.
	tag      string
	tagged   map[string][]int // the positions of the branches with each constant; nil if not indexed
	untagged []int
}

// all returns the branches. The receiver can be nil.
func (u *union) all() []node {
	if u == nil {
		return nil
	}
	return u.branches
}

// index selects the tag that has the most values, among those of one branch.
func (u *union) index(m *meter) {
	if len(u.all()) < 2 {
		return
	}
	tags := []string{""}
	for _, e := range follow(m, u.branches[len(u.branches)/2]).edges {
		if len(tags) > tagsMax || m.steps < parseStepsMax/2 { // an index is not worth an abort
			break
		}
		if constantOf(m, e.to, "") != "" && e.keyword == "properties" {
			tags = append(tags, e.key)
		}
	}
	for _, tag := range tags {
		indexed := union{branches: u.branches, tag: tag, tagged: map[string][]int{}}
		for i, branch := range u.branches {
			if constant := constantOf(m, branch, tag); constant != "" {
				m.charge(len(constant) / 1024)
				indexed.tagged[constant] = append(indexed.tagged[constant], i)
			} else {
				indexed.untagged = append(indexed.untagged, i)
			}
		}
		if len(indexed.tagged) > max(1, len(u.tagged)) {
			*u = indexed
		}
	}
	if u.tagged != nil {
		m.hold(2*mapBytes + 2*entryBytes*len(u.tagged) + 16*len(u.branches))
	}
}

// constantOf returns the only value that n allows for a tag, or "".
func constantOf(m *meter, n node, tag string) string {
	if tag != "" {
		n = follow(m, n).Properties[tag]
	}
	if n == nil {
		return ""
	}
	if enum := follow(m, n).Enum; enum != nil && len(enum.values) == 1 {
		return enum.values[0]
	}
	return ""
}

// follow returns the node that n stands for. The graph must not be circular.
func follow(m *meter, n node) node {
	m.charge(1)
	for n.alias {
		m.charge(1)
		n = n.Ref
	}
	return n
}

// selection is some positions in a union: those below all, and those in the lists.
type selection struct {
	all              int
	tagged, untagged []int
}

func (s selection) size() int { return s.all + len(s.tagged) + len(s.untagged) }

func (s selection) each(yield func(int) bool) {
	for i := range s.all {
		if !yield(i) {
			return
		}
	}
	for _, list := range [][]int{s.tagged, s.untagged} {
		for _, i := range list {
			if !yield(i) {
				return
			}
		}
	}
}
