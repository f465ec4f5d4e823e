package replication

import (
	"slices"
	"strings"
)

// AppendCells copies the values of a query's row with one allocation, and returns their size.
func AppendCells(cells []Cell, values [][]byte) (_ []Cell, size int) {
	for _, value := range values {
		size += len(value)
	}
	var text strings.Builder
	text.Grow(size)
	cells = slices.Grow(cells, len(values))
	for _, value := range values {
		cell := Cell{Kind: Null}
		if value != nil {
			text.Write(value)
			cell = Cell{Kind: Text, Text: text.String()[text.Len()-len(value):]}
		}
		cells = append(cells, cell)
	}
	return cells, size
}

// FillUnchanged takes unchanged TOAST values from the old row if it has them.
func (m *Message) FillUnchanged() {
	for i := range min(len(m.Old), len(m.New)) {
		if m.New[i].Kind == Unchanged && m.Old[i].Kind == Text {
			m.New[i] = m.Old[i]
		}
	}
}
