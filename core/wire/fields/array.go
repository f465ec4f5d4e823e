package fields

// Array reads or writes a non-null array. elementMin is the minimum encoded size of an element,
// used to reject impossible lengths. An empty array is read as nil.
func Array[T any](c *Coder, values *[]T, elementMin int, element func(*Coder, *T)) {
	if c.writing {
		putArray(c, *values, element)
		return
	}
	NullableArray(c, values, elementMin, element)
	if c.err == nil && *values == nil {
		c.fail(errNull)
	}
	if len(*values) == 0 {
		*values = nil
	}
}

// NullableArray is like Array, but nil means null, and an empty array is read as non-nil.
func NullableArray[T any](c *Coder, values *[]T, elementMin int, element func(*Coder, *T)) {
	if c.writing {
		if *values == nil {
			c.putLength(null)
			return
		}
		putArray(c, *values, element)
		return
	}
	*values = nil
	count := c.length()
	if c.err != nil || count == null {
		return
	}
	if count > len(c.bytes)/elementMin {
		c.fail(errLength)
		return
	}
	*values = make([]T, count)
	for i := range *values {
		element(c, &(*values)[i])
	}
}

func putArray[T any](c *Coder, values []T, element func(*Coder, *T)) {
	c.putLength(len(values))
	for i := range values {
		element(c, &values[i])
	}
}

// Texts reads or writes a non-null array of strings.
func (c *Coder) Texts(values *[]string) { Array(c, values, 1, (*Coder).Text) }
