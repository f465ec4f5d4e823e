package avro

import "fmt"

func (e *encoder) branch(t *Type, i int, v *Value) error {
	e.long(int64(i))
	return e.value(t.Branches[i], v)
}

func (e *encoder) union(t *Type, v *Value) error {
	if i, ok := e.tagged(t, v); ok {
		return e.branch(t, i, &v.Members[0].Value)
	}
	candidates := e.candidates(t, v)
	null, optional := t.index[string(Null)]
	switch {
	case len(candidates) == 1:
		return e.branch(t, candidates[0], v)
	case len(candidates) > 1:
		return e.search(t, candidates, v)
	case optional && len(t.Branches) == 2: // the other branch has the better error
		return e.branch(t, 1-null, v)
	}
	return fmt.Errorf("expected %s, found %s", t, v.Shape)
}

// tagged returns the branch that v names as {"tag": value}. Such an object is a bare record or map
// only if its value cannot be meant for that branch.
func (e *encoder) tagged(t *Type, v *Value) (int, bool) {
	if len(v.Members) != 1 || e.inDefault {
		return 0, false
	}
	i, ok := t.index[v.Members[0].Name]
	inner := &v.Members[0].Value
	return i, ok && (t.shapes[JSONObject] == 0 || e.admits(t.Branches[i], inner) ||
		inner.Shape == t.Branches[i].Kind.shape())
}

// candidates returns the branches for a bare value. Those usually in its shape come first.
func (e *encoder) candidates(t *Type, v *Value) []int {
	e.work -= int64(len(t.Branches) / bytesPerStep)
	_, hasDouble := t.index[string(Double)]
	var usual, others []int
	for i, branch := range t.Branches {
		switch {
		case !e.admits(branch, v):
		case e.inDefault || branch.shape() == v.Shape && (branch.Kind != Float || !hasDouble):
			usual = append(usual, i)
		case v.Shape != JSONObject || t.shapes[JSONObject] == 0:
			others = append(others, i)
		}
	}
	return append(usual, others...)
}

// search encodes a bare value with the first candidate that matches. An object must match only one,
// because records with the same fields have different meanings.
func (e *encoder) search(t *Type, candidates []int, v *Value) error {
	var match *Type
	var mismatches []error
	for _, i := range candidates {
		start := len(e.out)
		err := e.branch(t, i, v)
		switch {
		case e.work < 0:
			return errWork
		case err != nil:
			e.out, mismatches = e.out[:start], append(mismatches, err)
			e.work -= workPerMismatch
		case v.Shape != JSONObject || e.inDefault:
			return nil
		case match != nil:
			return fmt.Errorf("the object matches both %s and %s; select one, as in {%q: ...}",
				match, t.Branches[i], match.tag())
		default:
			match = t.Branches[i]
		}
	}
	if match != nil {
		return nil
	}
	return fmt.Errorf("no branch of the union matches (%s)", list(len(candidates), func(i int) string {
		return fmt.Sprintf("as %s: %.200v", t.Branches[candidates[i]].label(), mismatches[i])
	}))
}
