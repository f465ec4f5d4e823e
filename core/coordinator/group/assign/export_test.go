package assign

// Len returns the number of partitions.
func (s Set) Len() int {
	count := 0
	for _, t := range s {
		count += len(t.Partitions)
	}
	return count
}
