package consumer

// Size returns the number of members.
func (g *Group) Size() int { return g.members.Len() }
