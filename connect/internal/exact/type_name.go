package exact

// TypeName is the schema parameter with the name that a plain integer's schema had in the source.
// It gives the unit for a column of a time type, and leaves any other column as it is.
const TypeName = "__odradek.type"
