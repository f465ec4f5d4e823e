package env

// Limit returns the value of a named internal limit, such as a read size or the work per step. In
// production it returns the value usual. The simulator may choose a smaller value, down to lowest,
// so that its small workloads also exercise the code that handles reaching the limit.
func (w *World) Limit(name string, lowest, usual int) int {
	if w.Lower == nil {
		return usual
	}
	return w.Lower(name, lowest, usual)
}
